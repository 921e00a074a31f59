# Set PARTITA_URL below to the address of Partita's download. Without it, each run
# compiles Partita from the repository at PARTITA_GIT_URL.
name: ci
on: [push, pull_request]

jobs:
  test:
    runs-on: ubuntu-latest
    container: debian:13
    env:
      PARTITA_URL: ""
      PARTITA_GIT_URL: ""
    steps:
      - name: Install Partita
        run: |
          apt-get update && apt-get install -y ca-certificates curl git python3
          mkdir "$RUNNER_TEMP/partita" && cd "$RUNNER_TEMP/partita"
          if [ -z "$PARTITA_URL" ] && [ -n "$PARTITA_GIT_URL" ]; then
            git clone "$PARTITA_GIT_URL" source
            PARTITA_URL=file://$(source/deploy/package --download)
          fi
          curl -fsSL --retry 3 -o download.tar.gz "${PARTITA_URL:?write it into this workflow}"
          tar -xzf download.tar.gz --strip-components=1
          echo "$PWD/bin" >> "$GITHUB_PATH"
      - uses: actions/checkout@v4
      - run: sh test.sh
