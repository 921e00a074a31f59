# For a tag such as v0.5.0: builds the download and the Debian packages for each processor, tries
# the download in a root with only busybox, and attaches the files to a release.
name: release
on:
  push:
    tags: ["v[0-9]*"]

jobs:
  build:
    strategy:
      matrix:
        include:
          - { machine: x86_64, runner: ubuntu-latest }
          - { machine: aarch64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    container:
      image: debian:12
      options: --privileged  # the test mounts /proc in its root
    steps:
      - run: apt-get update && apt-get install -y busybox-static ca-certificates git
      - uses: actions/checkout@v4
      - run: deploy/package
      - name: Compare the tag with the version
        run: ls "build/packages/partita-${GITHUB_REF_NAME#v}-linux-${{ matrix.machine }}.tar.gz"
      - run: tests/deploy/check_download.py build/packages/partita-*.tar.gz BusyboxRoot Contents
      - uses: actions/upload-artifact@v4
        with: { name: "packages-${{ matrix.machine }}", path: build/packages }

  publish:
    needs: build
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with: { pattern: packages-*, merge-multiple: true }
      - run: sha256sum -- partita* libpartita* > SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --verify-tag --notes "" ./*
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
