#!/usr/bin/env bash
# Runs the examples of one page of guide_pages.txt, and compares their whole output.
#     check_guide.sh PYTHON PARTITA PAGE
# Exits with 77 if the page needs a server that is not installed.
set -euo pipefail

python=$1 partita=$2 page=$3
if grep -q '^node .*redis-server' "$page" && ! command -v redis-server >/dev/null; then
    echo "skipped: this page needs redis-server"
    exit 77
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
"$python" -B "$(dirname "$0")/run_guide.py" "$page" "$work/project" \
    "PATH=$(dirname "$partita"):/usr/bin:/bin" "PARTITA_CACHE=$work/cache"
