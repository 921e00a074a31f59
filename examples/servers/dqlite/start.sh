#!/bin/sh
exec dqlite-demo --api :8001 --db "$(hostname -i):9001" --dir data "$@"
