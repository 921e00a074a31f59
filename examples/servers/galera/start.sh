#!/bin/sh
# The arguments apply to the first start only: afterwards, every server joins the others. After a
# crash, it first looks up its position in the log, as Debian's service does.
server="mariadbd --defaults-file=$PWD/my.cnf --wsrep-node-address=$(hostname)"
if grep -qs 'seqno: *-1' /var/lib/mariadb-example/grastate.dat; then
    set -- "--wsrep-start-position=$($server --wsrep-recover 2>&1 |
        sed -n 's/.*Recovered position: //p')"
elif [ -e /var/lib/mariadb-example/grastate.dat ]; then
    set --
fi
exec $server "$@"
