# .github/workflows/campaign.yml: a campaign every night, on eight machines. Fails when it finds
# what the counterexamples in `regressions` do not know.
#
# This is for C++ actors, whose own program runs the campaign. For other programs, copy github.yml.
name: campaign
on:
  schedule:
    - cron: "0 2 * * *"
  workflow_dispatch:

jobs:
  build:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - run: cmake -B build && cmake --build build --target my-app # builds your program
      - uses: actions/upload-artifact@v4
        with: { name: program, path: build/my-app }

  # All shards are made by one program: a merge of others is refused.
  shard:
    needs: build
    runs-on: ubuntu-latest
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6, 7, 8]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with: { name: program }
      - run: chmod +x my-app && ./my-app campaign shard nightly.campaign --shard ${{ matrix.shard }}/8
      - uses: actions/upload-artifact@v4
        with: { name: "shard-${{ matrix.shard }}", path: "nightly-*.db" }

  gate:
    needs: shard
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with: { merge-multiple: true }
      - run: chmod +x my-app && ./my-app campaign merge nightly-*.db --out nightly.db
      - uses: actions/upload-artifact@v4
        with: { name: nightly, path: nightly.db }
      - run: ./my-app campaign gate nightly.db --baseline regressions
