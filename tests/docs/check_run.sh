#!/usr/bin/env bash
# check_run.sh SOURCE: tools/run shows a counterexample, its replay and its explanation, and a
# defect of Git. The README has an excerpt of that.
set -euo pipefail
lines_max=48 # a first run also names the packages that it installs
output=$("$1/tools/run" 2>&1)
echo "$output"
[ "$(wc -l <<<"$output")" -le "$lines_max" ]
[[ $output == *"omit n1 -> n2 commit #1"*"building the program"*"replay: exact"*"Events that"* ]]
[[ $output == *"needs a power loss"*"A sync is missing"* ]]
excerpt=$(sed -n '/^    # Of /,/^$/s/^    //p' "$1/README.md")
[[ -n $excerpt && $output == *"$excerpt"* ]]
