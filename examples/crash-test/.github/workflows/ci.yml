# Set the repository variable PARTITA_GIT_URL to the address of Partita's repository.
name: ci
on: [push, pull_request]

jobs:
  test:
    runs-on: ubuntu-latest
    container: debian:12
    env:
      PARTITA_GIT_URL: ${{ vars.PARTITA_GIT_URL }}
    steps:
      - name: Install Partita
        run: |
          apt-get update && apt-get install -y git python3
          git clone "${PARTITA_GIT_URL:?set this repository variable}" /opt/partita
          cd /opt/partita
          sed -n 's/^build //p' tools/packages.txt | xargs apt-get install -y
          cmake -B build -G Ninja -DCMAKE_BUILD_TYPE=Release -DPARTITA_TESTS=OFF
          cmake --build build && cmake --install build
      - uses: actions/checkout@v4
      - run: sh test.sh
