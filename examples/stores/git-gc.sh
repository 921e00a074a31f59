# `git gc` must not lose a branch that has long been on the disk.
set -e
git() { command git -C repo -c user.name=a -c user.email=a@example.org "$@"; }
case $1 in
setup)
    mkdir repo
    git init -q
    echo 1 >repo/file
    git add file
    git commit -qm one
    git branch other
    ;;
work)
    git gc -q
    ;;
check)
    test "$(git show other:file)" = 1
    ;;
esac
