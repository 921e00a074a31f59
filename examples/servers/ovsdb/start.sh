#!/bin/sh
# With the argument `create`, the first start creates the cluster. Otherwise it joins the others.
set -e
address() { echo "tcp:$(getent hosts "$1" | cut -d ' ' -f 1):6644"; }
own=$(address "$(uname -n)")
if [ ! -e test.db ]; then
    rm -f new.db
    if [ "${1:-}" = create ]; then
        ovsdb-tool create-cluster new.db schema.json "$own"
    else
        for name in db-1 db-2 db-3; do address $name; done | grep -vxF "$own" |
            xargs ovsdb-tool join-cluster new.db test "$own"
    fi
    sync new.db
    mv new.db test.db
    sync .
fi
exec ovsdb-server --remote=ptcp:6640 --unixctl="$PWD/control" test.db
