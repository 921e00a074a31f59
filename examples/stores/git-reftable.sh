# With core.fsync=all, a commit must leave the references readable. Needs Git 2.45 or later.
set -e
git() { command git -C repo -c user.name=a -c user.email=a@example.org \
    -c core.fsync=all -c maintenance.auto=false "$@"; }
case $1 in
setup)
    mkdir repo
    git init -q --ref-format=reftable
    echo 1 >repo/file
    git add file
    git commit -qm one
    echo 2 >repo/file
    ;;
work)
    git commit -qam two
    ;;
check)
    git fsck
    git log
    ;;
esac
