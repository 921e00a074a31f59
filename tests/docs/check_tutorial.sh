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
pages=(common/{campaigns,schedules,checking} programs/maelstrom tutorial/README)
pages+=(actors/{properties,fault-tests,exhaust,explaining-actors})
variables=("CMAKE_PREFIX_PATH=$work/prefix" "PATH=$work/prefix/bin:$PATH")
variables+=("PARTITA_CACHE=$work/cache" "$@")

run_page() {
    "$python" "$source/tests/docs/run_tutorial.py" "$source/docs/$1.md" "$work/$1" "${variables[@]}"
}

for page in "${pages[@]}"; do
    run_page "$page"
done
while read -r page; do
    "$python" -B "$source/tests/docs/run_guide.py" "$source/$page" "$work/$page" "${variables[@]}"
done <"$source/tests/docs/installed_pages.txt"
# The pictures of explaining-actors.md are what its commands write. To update one, copy it.
for picture in "$work"/actors/explaining-actors/*.svg; do
    cmp "$picture" "$source/docs/plots/$(basename "$picture")"
done
if ! command -v redis-server >/dev/null; then
    echo "skipped: one page needs redis-server; all other pages agree"
    exit 77
fi
run_page programs/cluster-files
