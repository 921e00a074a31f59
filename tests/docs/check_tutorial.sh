#!/usr/bin/env bash
# Installs this build, runs the examples in docs/ with it, and compares their output.
#     check_tutorial.sh PYTHON SOURCE BUILD WORK NAME=VALUE...
# Exits with 77 if all pages agree, but one could not run here.
set -euo pipefail

python=$1 source=$2 build=$3 work=$4
shift 4
rm -rf "$work"
mkdir -p "$work"
cmake --install "$build" --prefix "$work/prefix" >/dev/null
pages=(tutorial/README tutorial/own-property properties model-state fault-tests exhaust campaigns)
pages+=(maelstrom why tutorial/web-service checking scenarios replay crash-test tutorial/flaky-test)
variables=("CMAKE_PREFIX_PATH=$work/prefix" "PATH=$work/prefix/bin:$PATH" "$@")

run_page() {
    "$python" "$source/tests/docs/run_tutorial.py" "$source/docs/$1.md" "$work/$1" "${variables[@]}"
}

for page in "${pages[@]}"; do
    run_page "$page"
done
# The pictures of why.md are what its commands write. To update one, copy it.
for picture in "$work"/why/*.svg; do
    cmp "$picture" "$source/docs/plots/$(basename "$picture")"
done
if ! command -v redis-server >/dev/null; then
    echo "skipped: two pages need redis-server; all other pages agree"
    exit 77
fi
run_page cluster-files
run_page generated-workloads
