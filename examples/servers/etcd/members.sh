#!/bin/sh
# members.sh add|remove SERVER NODE: asks SERVER to change the members. It may run twice.
# members.sh transfer SERVER: asks SERVER, if it leads, to let another member lead.
set -e
export ETCDCTL_ENDPOINTS="$2:2379"
# The list may be stale on a server that is behind. This read waits until it has caught up.
etcdctl get none
members=$(etcdctl member list)
case $1 in
add) echo "$members" | grep "//$3:2380" || etcdctl member add "$3" --peer-urls "http://$3:2380" ;;
remove)
    id=$(echo "$members" | grep "//$3:2380" | cut -d, -f1)
    [ -z "$id" ] || etcdctl member remove "$id"
    ;;
transfer)
    id=$(echo "$members" | grep -v "//$2:2380" | head -n 1 | cut -d, -f1)
    etcdctl move-leader "$id"
    ;;
esac
