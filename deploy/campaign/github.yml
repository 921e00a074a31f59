# .github/workflows/campaign.yml: a campaign every night, on eight machines. Fails when it finds
# what the counterexamples in `regressions` do not know.
#
# Set PARTITA_URL below to the address of Partita's download. For C++ actors, copy
# github-actors.yml instead.
name: campaign
on:
  schedule:
    - cron: "0 2 * * *"
  workflow_dispatch:

jobs:
  # Shards merge only if one build has made them, so all jobs use this copy.
  download:
    runs-on: ubuntu-latest
    env:
      PARTITA_URL: ""
    steps:
      - run: curl -fsSL --retry 3 -o partita.tar.gz "${PARTITA_URL:?write it into this workflow}"
      - uses: actions/upload-artifact@v4
        with: { name: partita, path: partita.tar.gz }

  shard:
    needs: download
    runs-on: ubuntu-latest
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6, 7, 8]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with: { name: partita }
      - name: Install Partita
        run: |
          mkdir "$RUNNER_TEMP/partita"
          tar -xzf partita.tar.gz -C "$RUNNER_TEMP/partita" --strip-components=1
          echo "$RUNNER_TEMP/partita/bin" >> "$GITHUB_PATH"
      # Install or build the programs under test here.
      - run: partita campaign shard nightly.campaign --shard ${{ matrix.shard }}/8
      - uses: actions/upload-artifact@v4
        with: { name: "shard-${{ matrix.shard }}", path: "nightly-*.db" }

  gate:
    needs: shard
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with: { merge-multiple: true }
      - name: Install Partita
        run: |
          mkdir "$RUNNER_TEMP/partita"
          tar -xzf partita.tar.gz -C "$RUNNER_TEMP/partita" --strip-components=1
          echo "$RUNNER_TEMP/partita/bin" >> "$GITHUB_PATH"
      - run: partita campaign merge nightly-*.db --out nightly.db
      - uses: actions/upload-artifact@v4
        with: { name: nightly, path: nightly.db }
      - name: Fail if a finding is new
        run: |
          set -- regressions/*.schedule
          if [ -e "$1" ]; then set -- --baseline regressions; else set --; fi
          partita campaign gate nightly.db "$@"
