#!/usr/bin/env bash
# check_package.sh BUILD FOLDER: unpacks the Debian packages, and runs their examples for
# programs, for actors and for histories with nothing from the checkout.
# Exits with 77 if the test, or a part of it, cannot run here.
set -euo pipefail
build=$1 folder=$2
if ! command -v dpkg-deb >/dev/null; then
    echo "needs dpkg-deb"
    exit 77
fi
rm -rf "$folder"
mkdir -p "$folder"
cd "$folder"
# Compressing and finding the dependencies take most of the time, and change no file.
cpack --config "$build/CPackConfig.cmake" -B "$folder" -D CPACK_DEBIAN_COMPRESSION_TYPE=none \
    -D CPACK_DEBIAN_PROGRAM_PACKAGE_SHLIBDEPS=OFF >cpack.log || { cat cpack.log; exit 1; }
for package in *.deb; do
    dpkg-deb --extract "$package" root
done
export PATH=$folder/root/usr/bin:/usr/bin:/bin
documents=$folder/root/usr/share/doc/partita
cp -R "$documents/examples" .

# violates TEXT COMMAND...: the command must exit with 1 and print the text.
violates() {
    local text=$1 output status=0
    shift
    output=$("$@" 2>&1) || status=$?
    if [ "$status" -ne 1 ] || [[ $output != *"$text"* ]]; then
        printf '%s\n%s: expected exit code 1 and "%s", found %s\n' "$output" "$*" "$text" "$status"
        exit 1
    fi
}

ls root/usr/share/{man/man1/partita.1,bash-completion/completions/partita} \
    "$documents"/{copyright,docs/common/installing.md}
test -x "$documents/deploy/campaign/on_slurm"
test -x examples/processes/redis_client.py

violates "No purchase is charged twice" partita explore examples/service/test.cluster --seed 1 \
    --jobs 1 --no-shrink --no-save

cmake -S examples/two_phase_commit -B actors -G Ninja \
    "-DCMAKE_PREFIX_PATH=$folder/root/usr" >/dev/null
cmake --build actors >/dev/null
violates "omit n1 -> n2 commit" actors/two_phase_commit

cat >history.jsonl <<'END'
{"process": 0, "type": "invoke", "f": "read", "value": null}
{"process": 0, "type": "ok", "f": "read", "value": 7}
END
violates "violated" partita check --model register history.jsonl

if ! command -v redis-sentinel >/dev/null; then
    echo "skipped: the example of a failover needs redis-sentinel; all others have passed"
    rm -rf "$folder"
    exit 77
fi
violates "lost element" partita run examples/processes/failover.schedule
rm -rf "$folder"
