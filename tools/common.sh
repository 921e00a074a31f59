# Functions that the scripts in this folder source.

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
# What the tools keep for all checkouts, next to the cache of ccache. It can be deleted at any time.
# shellcheck disable=SC2034 # for the scripts that source this
tools_cache=${XDG_CACHE_HOME:-${HOME:-$root/build}/.cache}/partita-tools

say() {
    printf '== %s\n' "$*" >&2
}

# packages_of GROUP...: the names in tools/packages.txt. A name with {python} needs the group build
# to be installed first.
packages_of() {
    local group python
    python=$(basename "$(readlink -f /usr/bin/python3)")
    for group in "$@"; do
        sed -n "s/{python}/$python/; s/^$group //p" "$root/tools/packages.txt"
    done
}

has_apt() {
    command -v apt-get >/dev/null && command -v dpkg-query >/dev/null
}

# say_needed REASON NAME...: the caller goes on, because they may be installed in another way.
say_needed() {
    say "$1. Trying to go on; this needs what Debian has in these packages:"
    shift
    printf '%s\n' "$@" | sort -u | paste -sd ' ' | fold -sw 96 | sed 's/^/   /' >&2
}

# missing_packages NAME...: those that are not installed.
missing_packages() {
    [ $# -gt 0 ] || return 0
    comm -23 <(printf '%s\n' "$@" | sort -u) \
        <(dpkg-query -W -f '${db:Status-Abbrev} ${Package}\n' "$@" 2>/dev/null |
            sed -n 's/^ii *//p' | sort -u)
}

# apt ARGUMENT...: runs apt-get as root without prompts, and waits for its lock.
apt() {
    local as_root=()
    if [ "$(id -u)" -ne 0 ]; then
        as_root=(sudo)
    fi
    "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive \
        apt-get -y -q -o DPkg::Lock::Timeout=300 "$@" </dev/null
}

# install_packages GROUP...: installs the missing packages of these groups.
install_packages() {
    local names
    mapfile -t names < <(packages_of "$@")
    install_named_packages "${names[@]}"
}

# install_named_packages NAME...: updates the package lists only if the first attempt fails, and
# shows apt's output only if the second fails too.
install_named_packages() {
    local missing log
    if ! has_apt; then
        say_needed "apt was not found" "$@"
        return
    fi
    mapfile -t missing < <(missing_packages "$@")
    [ ${#missing[@]} -gt 0 ] || return 0
    if [ "$(id -u)" -ne 0 ] && ! command -v sudo >/dev/null; then
        say_needed "cannot install without root or sudo" "${missing[@]}"
        return
    fi
    say "installing ${missing[*]}"
    log=$(mktemp)
    if ! apt install --no-install-recommends "${missing[@]}" >"$log" 2>&1; then
        apt update >>"$log" 2>&1 || true # one unreachable source of several may not matter
        if ! apt install --no-install-recommends "${missing[@]}" >>"$log" 2>&1; then
            cat "$log" >&2
            rm -f "$log"
            say "could not install ${missing[*]}"
            return 1
        fi
    fi
    rm -f "$log"
}

# with_build_lock PRESET COMMAND...: runs the command with an exclusive lock on build/PRESET.
with_build_lock() {
    local preset=$1
    shift
    mkdir -p "$root/build"
    (
        flock 9
        "$@" 9>&-
    ) 9>"$root/build/.$preset.lock"
}

# configured PRESET: whether build/PRESET is configured. Ninja reconfigures it when a CMake file
# changes.
configured() {
    [ -f "$root/build/$1/build.ninja" ]
}

# build_target PRESET TARGET...: configures if necessary and builds, with full output.
build_target() {
    local preset=$1
    shift
    configured "$preset" || cmake -S "$root" --preset "$preset" || return
    cmake --build "$root/build/$preset" --target "$@"
}

# quietly COMMAND...: prints the command's output, to stderr, only if it fails.
quietly() {
    local said status=0
    said=$("$@" 2>&1) || status=$?
    [ "$status" -eq 0 ] || printf '%s\n' "$said" >&2
    return "$status"
}

# unit_folders: the folders of tests/ that are GoogleTest programs.
unit_folders() {
    sed -nE 's/^partita_add_unit_tests\(([^ ]+) .*/\1/p' "$root/tests/CMakeLists.txt"
}

# slow_tests GROUPS: one regular expression for the tests of these groups of tests/slow.txt.
slow_tests() {
    sed -nE "s/^($1) //p" "$root/tests/slow.txt" | paste -sd '|'
}

# digest: a short hash of the standard input.
digest() {
    sha256sum | cut -c -24
}

# receipt_of COMMIT: the line for tools/linted.txt. CI prints it when that commit has passed.
receipt_of() {
    echo "$1 $(digest <<<"$1 has passed CI")"
}

# build_races FILE: builds the program whose traces tools/digests compares.
build_races() {
    g++ -std=c++20 -static "$root/examples/threads/races.cpp" -o "$1"
}

# The groups of tools/packages.txt that CI installs.
# shellcheck disable=SC2034 # for the scripts that source this
ci_groups=(build test clang lint containers docs package page roots soak servers
    server-gunicorn server-nginx server-postgresql)
