# Searches a Compose project on GitHub Actions. Copy this file to .github/workflows, and `search` to
# .github. Set PARTITA_URL below to the address of Partita's download. Without it,
# the search runs in the image that PARTITA_IMAGE names; deploy/image builds that image.
name: partita
on: [push, pull_request]

jobs:
  search:
    runs-on: ubuntu-latest  # x86-64
    env:
      PARTITA_URL: ""
      PARTITA_IMAGE: ""
    steps:
      - name: Install Partita
        if: env.PARTITA_URL != '' || env.PARTITA_IMAGE == ''
        run: |
          mkdir "$RUNNER_TEMP/partita" && cd "$RUNNER_TEMP/partita"
          curl -fsSL --retry 3 -o download.tar.gz "${PARTITA_URL:?write it into this workflow}"
          tar -xzf download.tar.gz --strip-components=1
          echo "PARTITA=$PWD/bin/partita" >> "$GITHUB_ENV"
      - uses: actions/checkout@v4
      - run: .github/search --budget 10m
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: partita-search
          path: partita-search
