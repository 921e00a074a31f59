#!/usr/bin/env bash
# Installs this build, and checks the pages of installed_pages.txt, which compile against it.
#     check_tutorial.sh PYTHON SOURCE BUILD WORK NAME=VALUE...
set -euo pipefail

python=$1 source=$2 build=$3 work=$4
shift 4
rm -rf "$work"
mkdir -p "$work"
cmake --install "$build" --prefix "$work/prefix" >/dev/null
variables=("CMAKE_PREFIX_PATH=$work/prefix" "PATH=$work/prefix/bin:$PATH")
variables+=("PARTITA_CACHE=$work/cache" "$@")

while read -r page; do
    "$python" -B "$source/tests/docs/run_guide.py" "$source/$page" "$work/$page" "${variables[@]}"
done <"$source/tests/docs/installed_pages.txt"
