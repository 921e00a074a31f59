#!/usr/bin/env bash
# check_clean_root.sh SOURCE BUILD FOLDER: tries the program's package in a clean Debian.
# Exits with 77 if the test cannot run here.
set -euo pipefail
source=$1 build=$2 folder=$3
if ! type mmdebstrap dpkg-shlibdeps >/dev/null 2>&1 || [ "$(id -u)" -ne 0 ]; then
    echo "needs root and the packages of the groups 'package' and 'roots' in tools/packages.txt"
    exit 77
fi
rm -rf "$folder"
mkdir -p "$folder/root"
cd "$folder"
cpack --config "$build/CPackConfig.cmake" -B "$folder" \
    -D CPACK_COMPONENTS_ALL=program >cpack.log || { cat cpack.log; exit 1; }
"$source/deploy/clean_root" root.tar partita_*.deb
tar -C root -xf root.tar --exclude './dev/*'
found=$(chroot root partita exhaust lampson-2pc --no-save) && status=0 || status=$?
echo "$found"
grep -q "all explored" <<<"$found"
[ "$status" -eq 1 ] # a counterexample
rm -rf "$folder"
