# A compressor that removes its input must leave the input or a whole archive.
set -e
case $2 in
7z) pack='7zr a -sdel data.7z data' unpack='7zr x -so data.7z' ;;
brotli) pack='brotli --rm data' unpack='brotli -dc data.br' ;;
bzip2) pack='bzip2 data' unpack='bzip2 -dc data.bz2' ;;
gzip) pack='gzip data' unpack='gzip -dc data.gz' ;;
gzip-synchronous) pack='gzip --synchronous data' unpack='gzip -dc data.gz' ;;
lz4) pack='lz4 --rm data data.lz4' unpack='lz4 -dc data.lz4' ;;
pigz) pack='pigz data' unpack='pigz -dc data.gz' ;;
pigz-synchronous) pack='pigz --synchronous data' unpack='pigz -dc data.gz' ;;
xz) pack='xz data' unpack='xz -dc data.xz' ;;
zip) pack='zip -m data.zip data' unpack='unzip -p data.zip' ;;
zstd) pack='zstd --rm data' unpack='zstd -dc data.zst' ;;
*) echo "name a program of $0" >&2 && exit 2 ;;
esac
case $1 in
setup)
    seq 4000 >data
    cp data expected
    ;;
work)
    $pack >&2
    ;;
check)
    cmp -s expected data || $unpack | cmp expected -
    ;;
esac
