# After a crash of a save, some file must have the old or the new text. A backup counts.
set -e
export HOME="$PWD"
case $2 in
ed) edit() { printf '%s\n' 1d w q | ed -s "$1"; } ;;
emacs) edit() { emacs -Q --batch "$1" --eval '(progn (kill-line 1) (save-buffer))'; } ;;
perl) edit() { perl -i -ne 'print if $. > 1' "$1"; } ;;
sed) edit() { sed -i 1d "$1"; } ;;
vim) edit() { vim --clean -es -c 'set backupskip=' -c 1d -c wq "$1"; } ;;
*) echo "name a program of $0" >&2 && exit 2 ;;
esac
case $1 in
setup)
    mkdir folder
    seq 1 2000 | tee old >folder/text
    seq 2 2000 >new
    ;;
work)
    edit folder/text >&2
    ;;
check)
    for file in folder/* folder/.[!.]*; do
        if cmp -s old "$file" || cmp -s new "$file"; then exit 0; fi
    done
    echo "no file has the old or the new text" >&2
    exit 1
    ;;
esac
