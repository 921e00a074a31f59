"""The base class of tests of cluster files."""
import json
import pathlib
import re
from typing import Any

from case import IMPORTS, Case
from seeds import line_with_seed

# Answers each connection with the content of the file `data`, after a slow start.
SERVER = IMPORTS + """time.sleep(2)
server = socket.create_server(('', 7))
while True:
    with server.accept()[0] as peer:
        peer.sendall(open('data', 'rb').read() if os.path.exists('data') else b'none')
"""
# Prints the answer of the host, and fails if there is none. Probes run it often, and most of its
# time would go into importing `socket`.
FETCH = """import _socket, sys
link = _socket.socket()
link.connect((sys.argv[1].encode(), 7))
print(link.recv(99), file=sys.stderr)"""


def write(name: str, *lines: str) -> str:
    if str(name).endswith(".campaign"):
        lines = tuple(map(line_with_seed, lines))
    pathlib.Path(name).parent.mkdir(parents=True, exist_ok=True)
    pathlib.Path(name).write_text("\n".join(lines) + "\n")
    return name


class ClusterCase(Case):
    def setUp(self) -> None:
        super().setUp()
        write("server.py", SERVER)
        write("fetch.py", FETCH)

    def text(self, *words: str, code: int = 0) -> str:
        """The output without line breaks."""
        return " ".join(self.partita(*words, code=code).split())

    def report(self, *words: str, code: int = 0) -> dict[str, Any]:
        return dict(json.loads(self.partita(*words, "--json", code=code)))

    def account(self, file: str, *lines: str, code: int = 0) -> dict[str, list[float]]:
        """The times in seconds of each line of the account."""
        words = (it if it.startswith("--") else f"--with={it}" for it in lines)
        text = self.partita("run", file, "--set=logs=on", *words, code=code)
        times: dict[str, list[float]] = {}
        for line, time in re.findall(r"^(.*)  \(([\d.]+) ms", text, re.MULTILINE):
            times.setdefault(line, []).append(float(time) / 1000)
        return times

    def stored(self, schedule: str, *options: str) -> str:
        return str(self.report("corpus", "add", schedule, *options)["id"])
