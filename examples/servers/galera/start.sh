#!/bin/sh
# The arguments apply to the first start only: afterwards, every server joins the others.
[ ! -e /var/lib/mariadb-example/grastate.dat ] || set --
exec mariadbd --defaults-file="$PWD/my.cnf" --wsrep-node-address="$(hostname)" "$@"
