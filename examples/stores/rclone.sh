# Each moved file must be in at least one of the two places.
set -e
case $1 in
setup)
    mkdir from to
    seq 3000 >from/a
    echo old >to/a
    seq 100 >from/b
    cp -r from expected
    ;;
work)
    rclone --config /dev/null move from to
    ;;
check)
    for name in a b; do
        cmp -s "expected/$name" "from/$name" || cmp "expected/$name" "to/$name"
    done
    ;;
esac
