# After a crash of a formatter, some file must have the old or the new source. A backup counts.
set -e
export HOME="$PWD"
case $2 in
black) format='black -q' name=a.py line='a%g=1' ;;
clang-format) format='clang-format -i' name=a.c line='int a%g=1;' ;;
gofmt) format='gofmt -w' name=a.go line='var a%g=1' header='package a' ;;
prettier) format='prettier --write' name=a.js line='let a%g=1' ;;
ruff) format='ruff format --no-cache' name=a.py line='a%g=1' ;;
rustfmt) format=rustfmt name=a.rs line='type A%g=u8;' ;;
*) echo "name a program of $0" >&2 && exit 2 ;;
esac
case $1 in
setup)
    mkdir old
    echo "${header:-}" >"old/$name"
    seq -f "$line" 600 >>"old/$name"
    cp -r old folder
    cp -r old new
    $format "new/$name"
    ;;
work)
    $format "folder/$name" >&2
    ;;
check)
    for file in folder/*; do
        if cmp -s "old/$name" "$file" || cmp -s "new/$name" "$file"; then exit 0; fi
    done
    echo "no file has the old or the new source" >&2
    exit 1
    ;;
esac
