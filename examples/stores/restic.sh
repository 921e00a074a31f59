# A backup must survive, also while an older one is pruned.
set -e
export RESTIC_PASSWORD=example RESTIC_REPOSITORY=repo
restic() { command restic --no-cache --quiet "$@" </dev/null; }
case $1 in
setup)
    restic init
    echo 1 >file
    restic backup file
    echo 22 >file
    ;;
work)
    restic backup file
    echo saved
    restic forget --keep-last 1 --prune
    ;;
check)
    restic --no-lock check --read-data
    if grep -q saved; then test "$(restic --no-lock dump latest /file)" = 22; fi
    ;;
esac
