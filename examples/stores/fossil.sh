# After a crash of a commit, the repository must be whole and the checkout usable.
set -e
export USER=a FOSSIL_HOME="$PWD"
case $1 in
setup)
    fossil init repo.fossil
    fossil open --workdir checkout repo.fossil
    cd checkout
    echo 1 >file
    fossil add file
    fossil commit -m one
    echo 22 >file
    ;;
work)
    cd checkout
    fossil commit -m two
    ;;
check)
    fossil test-integrity -R repo.fossil | grep ' 0 errors'
    cd checkout
    fossil status
    ;;
esac
