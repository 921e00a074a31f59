#!/bin/sh
# start.sh ID SECONDS: starts the server with that id; the first time, only after that long.
set -e
if [ ! -d data ]; then
    sleep "$2"
    mkdir data
    echo "$1" >data/myid
    sync
fi
exec java org.apache.zookeeper.server.quorum.QuorumPeerMain zoo.cfg
