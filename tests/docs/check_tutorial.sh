#!/usr/bin/env bash
# Installs this build, runs the examples in docs/ with it, and compares their output.
#     check_tutorial.sh PYTHON SOURCE BUILD WORK NAME=VALUE...
set -euo pipefail

python=$1 source=$2 build=$3 work=$4
shift 4
rm -rf "$work"
mkdir -p "$work"
cmake --install "$build" --prefix "$work/prefix" >/dev/null
pages=(tutorial/README tutorial/own-property properties model-state fault-tests exhaust campaigns)
pages+=(maelstrom why tutorial/web-service checking scenarios replay)
# Only CI installs the servers.
if command -v redis-server >/dev/null; then pages+=(cluster-files); fi
for page in "${pages[@]}"; do
    "$python" "$source/tests/docs/run_tutorial.py" "$source/docs/$page.md" "$work/$page" \
        "CMAKE_PREFIX_PATH=$work/prefix" "PATH=$work/prefix/bin:$PATH" "$@"
done
# The pictures of why.md are what its commands write. To update one, copy it.
for picture in "$work"/why/*.svg; do
    cmp "$picture" "$source/docs/plots/$(basename "$picture")"
done
