#!/bin/sh
# A new member exits if it cannot reach the others at its first start, so this waits for them.
while [ ! -d data/member/wal ]; do
    ./etcd.sh
    sleep 1
done
exec ./etcd.sh
