# A backup must survive, and its crash must leave the repository whole.
set -e
export BORG_BASE_DIR="$PWD/base"
case $1 in
setup)
    borg init -e none repo
    echo 1 >file
    borg create repo::one file
    echo 22 >file
    ;;
work)
    borg create repo::two file
    echo saved
    ;;
check)
    borg break-lock repo </dev/null
    borg check repo </dev/null
    if grep -q saved; then test "$(borg extract --stdout repo::two)" = 22; fi
    ;;
esac
