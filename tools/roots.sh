# Functions for the scripts that build in a root of another Debian. They need common.sh, and root.
# shellcheck disable=SC2154 # common.sh sets $root

# new_root DIRECTORY RELEASE [PACKAGE...]: replaces the directory with a clean root.
new_root() {
    rm -rf --one-file-system "$1"
    "$root/deploy/clean_root" --release "$2" "$1" "${@:3}"
    cp -L /etc/hosts /etc/resolv.conf "$1/etc"
    printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$1/usr/sbin/policy-rc.d" # no daemons
}

# in_root DIRECTORY LINE [OUTER INNER]...: runs the line in /partita of that root, where each
# directory OUTER appears as INNER. It shares the compiler cache. Its mounts and processes end with
# it.
in_root() {
    local cache
    cache=$(ccache --get-config cache_dir)
    # shellcheck disable=SC2016 # the inner shells expand these
    env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8 \
        unshare --mount --pid --fork --kill-child sh -ec '
            line=$1
            shift
            mount --bind "$0" "$0" # a root that is no mount point cannot have namespaces
            mount -t proc proc "$0/proc"
            mount --rbind /dev "$0/dev"
            mount --rbind /sys "$0/sys"
            while [ $# -gt 0 ]; do
                mkdir -p "$1" "$0$2"
                mount --bind "$1" "$0$2"
                shift 2
            done
            chroot "$0" bash -ec "cd /partita; $line"' "$@" "$cache" /root/.cache/ccache
}

# require_root TOOL
require_root() {
    if [ "$(id -u)" -ne 0 ] || ! has_apt; then
        echo "$1: needs root on Debian, to make and enter roots" >&2
        exit 2
    fi
}
