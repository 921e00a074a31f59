# Functions for the scripts that build for arm64 on x86-64. They need common.sh, and root.
# shellcheck disable=SC2154 # common.sh sets $root

# The files of this Debian for arm64: the compiler's system root, and the root of the emulated
# machine. cmake/arm64.cmake has this path too.
arm64_root=$root/build/arm64-root

# unpack_arm64 DIRECTORY RELEASE PACKAGE...: replaces the directory with the files of the packages
# and their dependencies. Their scripts cannot run here, so it also writes dpkg's lists.
unpack_arm64() {
    local package name link
    rm -rf --one-file-system "$1"
    mkdir -p "$(dirname "$1")"
    "$root/deploy/clean_root" --release "$2" --unpack arm64 "$1" "${@:3}"
    mkdir -p "$1/var/lib/dpkg/info"
    for package in "$1"/var/cache/apt/archives/*.deb; do
        name=$(dpkg-deb --field "$package" Package)
        printf '%s\nStatus: install ok installed\n\n' "$(dpkg-deb --field "$package")"
        dpkg-deb --fsys-tarfile "$package" | tar --list | sed -n 's,^\.\(/.\),\1,p' \
            >"$1/var/lib/dpkg/info/$name.list"
        rm "$package"
    done >"$1/var/lib/dpkg/status"
    # The linker must not follow a link out of the root.
    find "$1/usr/lib" -type l -lname '/*' | while read -r link; do
        ln -sfnr "$1$(readlink "$link")" "$link"
    done
}

# build_for_arm64 TARGET...: builds them in build/arm64.
build_for_arm64() {
    local names release
    install_packages build roots arm64
    mapfile -t names < <(packages_of build | grep -E -- '-dev$|^node-'; packages_of arm64-root)
    if [ "$(cat "$arm64_root/packages" 2>/dev/null)" != "${names[*]}" ]; then
        say "unpacking Debian for arm64"
        release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
        unpack_arm64 "$arm64_root" "$release" "${names[@]}"
        echo "${names[*]}" >"$arm64_root/packages"
    fi
    with_build_lock arm64 build_target arm64 "$@"
}

# in_arm64_machine FILES LINE: runs the line as root in an emulated machine without a network, and
# returns its status. The machine has the folder FILES on top of its root, and keeps no change.
in_arm64_machine() (
    kernel=$root/build/arm64-kernel
    # Debian 12's own kernel is too old to trap the processor's counter.
    [ -d "$kernel/boot" ] || unpack_arm64 "$kernel" trixie linux-image-cloud-arm64
    machine=$(mktemp -d "$root/build/machine.XXXXXX")
    trap 'rm -rf "$machine"' EXIT
    cp -al "$arm64_root" "$machine/root"
    cp -a "$1/." "$machine/root"
    mkdir -p "$machine"/root/{proc,sys,dev}
    for name in passwd group; do
        cp "$arm64_root/usr/share/base-passwd/$name.master" "$machine/root/etc/$name"
    done
    echo '127.0.0.1 localhost' >"$machine/root/etc/hosts"
    install /dev/stdin "$machine/root/init" <<END
#!/bin/bash
export PATH=/usr/bin:/usr/sbin HOME=/root LANG=C.UTF-8
busybox mount -t proc proc /proc
busybox mount -t sysfs sys /sys
busybox mount -t devtmpfs dev /dev
busybox mount -t cgroup2 cgroup /sys/fs/cgroup
ln -s /proc/self/fd /dev/fd
ln -s fd/0 /dev/stdin && ln -s fd/1 /dev/stdout && ln -s fd/2 /dev/stderr
mkdir /dev/shm && busybox mount -t tmpfs shm /dev/shm
busybox ip link set lo up
bash -ec $(printf %q "$2") </dev/null 2>&1 | cat
echo "status of the machine: \${PIPESTATUS[0]}"
sleep 1
busybox poweroff -fn
END
    /sbin/mkfs.ext4 -q -d "$machine/root" "$machine/disk" 8G >/dev/null
    # The emulator computes the standard signatures of pointers very slowly.
    timeout --foreground 2h \
        qemu-system-aarch64 -machine virt -cpu max,pauth-impdef=on,sve256=on -m 4G -nic none \
        -display none -serial stdio -no-reboot -kernel "$kernel"/boot/vmlinuz-* \
        -append 'root=/dev/nvme0n1 rw rootwait init=/init quiet loglevel=0 panic=-1' \
        -drive "file=$machine/disk,format=raw,if=none,id=disk,cache=unsafe" \
        -device nvme,serial=1,drive=disk </dev/null | sed -u 's/\r$//' | tee "$machine/output"
    grep -qx 'status of the machine: 0' "$machine/output"
)
