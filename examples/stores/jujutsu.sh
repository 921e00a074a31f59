# After a crash of a commit, the history must be readable.
set -e
export JJ_USER=a JJ_EMAIL=a@example.org
case $1 in
setup)
    jj git init repo
    echo 1 >repo/file
    jj -R repo commit -m one
    echo 22 >repo/file
    ;;
work)
    jj -R repo commit -m two
    ;;
check)
    jj -R repo --ignore-working-copy log --patch
    ;;
esac
