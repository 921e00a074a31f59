# .github/workflows/campaign.yml: a campaign every night, on eight machines. Fails when it finds
# what the counterexamples in `regressions` do not know.
#
# This is for C++ actors, whose own program runs the campaign. For other programs, copy github.yml.
# Set PARTITA_GIT_URL below to the address of Partita's repository.
name: campaign
on:
  schedule:
    - cron: "0 2 * * *"
  workflow_dispatch:

env:
  PARTITA_GIT_URL: ""

jobs:
  build:
    runs-on: ubuntu-latest
    container: debian:13
    steps:
      - name: Install what Partita needs
        run: |
          apt-get update && apt-get install -y git
          git clone "${PARTITA_GIT_URL:?write it into this workflow}" /opt/partita
          sed -n 's/^build //p' /opt/partita/tools/packages.txt | xargs apt-get install -y
      - uses: actions/checkout@v4
      - run: cmake -B build -G Ninja -DCMAKE_BUILD_TYPE=Release -DPARTITA_GIT_URL=/opt/partita
      - run: cmake --build build --target my-app  # your program
      - uses: actions/upload-artifact@v4
        with: { name: program, path: build/my-app }

  # All shards are made by one program: a merge of others is refused.
  shard:
    needs: build
    runs-on: ubuntu-latest
    container: debian:13
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6, 7, 8]
    steps:
      - name: Install what Partita needs
        run: |
          apt-get update && apt-get install -y git
          git clone "${PARTITA_GIT_URL:?write it into this workflow}" /opt/partita
          sed -n 's/^build //p' /opt/partita/tools/packages.txt | xargs apt-get install -y
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with: { name: program }
      - run: chmod +x my-app && ./my-app campaign shard nightly.campaign --shard ${{ matrix.shard }}/8
      - uses: actions/upload-artifact@v4
        with: { name: "shard-${{ matrix.shard }}", path: "nightly-*.db" }

  gate:
    needs: shard
    runs-on: ubuntu-latest
    container: debian:13
    steps:
      - name: Install what Partita needs
        run: |
          apt-get update && apt-get install -y git
          git clone "${PARTITA_GIT_URL:?write it into this workflow}" /opt/partita
          sed -n 's/^build //p' /opt/partita/tools/packages.txt | xargs apt-get install -y
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with: { merge-multiple: true }
      - run: chmod +x my-app && ./my-app campaign merge nightly-*.db --out nightly.db
      - uses: actions/upload-artifact@v4
        with: { name: nightly, path: nightly.db }
      - name: Fail if a finding is new
        run: |
          set -- regressions/*.schedule
          if [ -e "$1" ]; then set -- --baseline regressions; else set --; fi
          ./my-app campaign gate nightly.db "$@"
