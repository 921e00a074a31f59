# If an upgrade is interrupted, it must succeed the next time.
set -e
export UV_CACHE_DIR="$PWD/cache" UV_OFFLINE=1
install() { uv pip install -q "example-$1-py3-none-any.whl"; }
case $1 in
setup)
    for version in 1 2; do
        info=example-$version.dist-info
        mkdir "$info"
        echo "version = $version" >example.py
        printf '%s\n' 'Metadata-Version: 2.1' 'Name: example' "Version: $version" >"$info/METADATA"
        printf '%s\n' 'Wheel-Version: 1.0' 'Root-Is-Purelib: true' 'Tag: py3-none-any' \
            >"$info/WHEEL"
        printf '%s,,\n' example.py "$info/METADATA" "$info/WHEEL" "$info/RECORD" >"$info/RECORD"
        /usr/bin/python3 -m zipfile -c "example-$version-py3-none-any.whl" example.py "$info"
        rm -r example.py "$info"
    done
    uv venv -q -p /usr/bin/python3
    install 1
    ;;
work)
    install 2
    ;;
check)
    install 2
    .venv/bin/python -B -c 'import example; assert example.version == 2'
    ;;
esac
