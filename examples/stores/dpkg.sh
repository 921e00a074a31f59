# An upgrade must survive. If it is interrupted, it must succeed the next time.
set -e
install() {
    # Docker images of Debian set force-unsafe-io, which omits the sync of unpacked files.
    dpkg --root="$PWD/root" --force-not-root --force-bad-path --refuse-unsafe-io \
        --log=/dev/null -i "$1.deb" >&2
}
case $1 in
setup)
    for version in 1 2; do
        mkdir -p "$version/DEBIAN" "$version/opt"
        echo "$version" >"$version/opt/file"
        printf '%s\n' 'Package: example' "Version: $version" 'Architecture: all' 'Maintainer: a' \
            'Description: a' >"$version/DEBIAN/control"
        dpkg-deb -Znone -b "$version"
    done
    mkdir -p root/var/lib/dpkg
    install 1
    ;;
work)
    install 2
    echo saved
    ;;
check)
    test -s root/opt/file
    if grep -q saved; then grep -qx 2 root/opt/file; fi
    install 2
    grep -qx 2 root/opt/file
    ;;
esac
