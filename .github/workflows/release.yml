# For a tag such as v0.5.0: builds the download and the Debian packages, tries the download in a
# root with only busybox, and attaches the files to a release.
name: release
on:
  push:
    tags: ["v[0-9]*"]

jobs:
  build:
    runs-on: ubuntu-latest  # x86-64
    container:
      image: debian:12
      options: --privileged  # the test mounts /proc in its root
    steps:
      - run: apt-get update && apt-get install -y busybox-static ca-certificates git
      - uses: actions/checkout@v4
      - run: deploy/package
      - name: Compare the tag with the version
        run: ls "build/packages/partita-${GITHUB_REF_NAME#v}-linux-x86_64.tar.gz"
      - run: tests/deploy/check_download.py build/packages/partita-*.tar.gz BusyboxRoot Contents
      - run: cd build/packages && sha256sum -- partita* libpartita* > SHA256SUMS
      - uses: actions/upload-artifact@v4
        with: { name: packages, path: build/packages }

  publish:
    needs: build
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with: { name: packages }
      - run: gh release create "$GITHUB_REF_NAME" --verify-tag --notes "" ./*
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
