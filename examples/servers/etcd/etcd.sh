#!/bin/sh
name=$(uname -n)
exec etcd --name "$name" --data-dir data \
    --initial-advertise-peer-urls "http://$name:2380" --advertise-client-urls "http://$name:2379"
