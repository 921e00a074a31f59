#!/bin/sh
# members.sh ready|compact|timer|leave: on a server's machine.
# members.sh convert SERVER: on any machine.
set -e
control() { ovs-appctl -T 10 -t "$PWD/control" "$@"; }
case $1 in
ready) control cluster/status test | grep '^Status: cluster member' ;;
compact) control ovsdb-server/compact ;;
timer) control cluster/change-election-timer test 1500 ;;
convert) ovsdb-client -t 10 convert "tcp:$(getent hosts "$2" | cut -d ' ' -f 1):6640" schema.json ;;
leave)
    # The file records that the server has left. It then refuses to open that file.
    ovsdb-tool show-log test.db | grep 'note: "left"' && exit
    control cluster/leave test
    sleep 1
    ovsdb-tool show-log test.db | grep 'note: "left"'
    ;;
esac
