# Set PARTITA_GIT_URL below to the address of Partita's repository.
# Actors link Partita's libraries, so this workflow compiles them.
name: ci
on: [push, pull_request]

jobs:
  test:
    runs-on: ubuntu-latest
    container: debian:13
    env:
      PARTITA_GIT_URL: ""
    steps:
      - name: Install what Partita needs
        run: |
          apt-get update && apt-get install -y git
          git clone "${PARTITA_GIT_URL:?write it into this workflow}" /opt/partita
          sed -n 's/^build //p' /opt/partita/tools/packages.txt | xargs apt-get install -y
      - uses: actions/checkout@v4
      - run: cmake -B build -G Ninja -DCMAKE_BUILD_TYPE=Release -DPARTITA_GIT_URL=/opt/partita
      - run: cmake --build build
      - run: ctest --test-dir build --output-on-failure
