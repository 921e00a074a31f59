# With core.fsync=all, a commit that has ended must survive.
set -e
git() { command git -C repo -c user.name=a -c user.email=a@example.org \
    -c core.fsync=all -c maintenance.auto=false "$@"; }
case $1 in
setup)
    mkdir repo
    git init -q
    echo 1 >repo/file
    git add file
    git commit -qm one
    echo 2 >repo/file
    ;;
work)
    git commit -qam two
    echo saved
    ;;
check)
    if grep -q saved; then test "$(git show HEAD:file)" = 2; fi
    ;;
esac
