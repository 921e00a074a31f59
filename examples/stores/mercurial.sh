# After the documented recovery, the repository must be whole and have the earlier commit.
set -e
case $1 in
setup)
    hg init repo
    echo 1 >repo/file
    hg -R repo commit -A -u a -m one
    echo 22 >repo/file
    ;;
work)
    hg -R repo commit -u a -m two
    ;;
check)
    rm -f repo/.hg/wlock repo/.hg/store/lock
    if [ -e repo/.hg/store/journal ]; then hg -R repo recover; fi
    hg -R repo verify
    test "$(hg --cwd repo cat -r 0 file)" = 1
    ;;
esac
