# A commit in WAL mode must survive, also during a VACUUM.
set -e
case $1 in
setup)
    sqlite3 db 'pragma journal_mode = wal; create table t(n, padding)'
    sqlite3 db 'insert into t values (0, zeroblob(9000))'
    ;;
work)
    sqlite3 db 'pragma synchronous = full; insert into t values (1, zeroblob(5000))'
    echo saved
    sqlite3 db 'delete from t where n = 0; vacuum'
    ;;
check)
    test "$(sqlite3 db 'pragma integrity_check')" = ok
    if grep -q saved; then test "$(sqlite3 db 'select n from t where n = 1')" = 1; fi
    ;;
esac
