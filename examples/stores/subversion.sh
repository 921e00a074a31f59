# After a crash of a commit, the repository must be whole and accept the next commit.
set -e
commit() { svnmucc -m change put file "file://$PWD/repo/$1"; }
case $1 in
setup)
    svnadmin create repo
    echo 1 >file
    commit a
    echo 2 >file
    ;;
work)
    commit a >/dev/null
    echo saved
    ;;
check)
    svnadmin verify -q repo
    if grep -q saved; then test "$(svnlook cat repo a)" = 2; fi
    commit b
    ;;
esac
