#!/bin/sh
# members.sh ready: on a node's machine. members.sh remove ADDRESS: it may run twice.
set -e
shell() { dqlite -s db-1:9001,db-2:9001,db-3:9001 demo "$1"; }
members=$(shell .cluster)
case $1 in
ready) echo "$members" | grep "|$(hostname -i):9001|voter" ;;
remove) ! echo "$members" | grep "|$2:9001|" || shell ".remove $2:9001" ;;
esac
