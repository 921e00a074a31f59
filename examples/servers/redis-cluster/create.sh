#!/bin/sh
until redis-cli --cluster create "$@" --cluster-replicas 1 --cluster-yes; do sleep 1; done
sleep 3 # The replicas copy their masters.
