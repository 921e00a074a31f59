# Searches a Compose project on GitHub Actions. Copy this file to .github/workflows, and `search` to
# .github. Set the repository variable PARTITA_IMAGE to the name under which you have pushed the
# result of deploy/image.
name: partita
on: [push, pull_request]

jobs:
  search:
    runs-on: ubuntu-latest  # x86-64
    env:
      PARTITA_IMAGE: ${{ vars.PARTITA_IMAGE }}
    steps:
      - uses: actions/checkout@v4
      - run: .github/search --budget 10m
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: partita-search
          path: partita-search
