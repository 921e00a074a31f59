"""A service that stores charges. It ignores a charge whose key it has seen before."""
import json
import sqlite3
from http.server import BaseHTTPRequestHandler, HTTPServer

from assertions import always, sometimes

database = sqlite3.connect("payments.db", isolation_level=None)
database.execute("PRAGMA journal_mode = WAL")  # the default mode can lose a commit at a power loss
database.execute("CREATE TABLE IF NOT EXISTS charges (purchase TEXT, key TEXT UNIQUE)")
database.execute("PRAGMA wal_checkpoint(TRUNCATE)")  # a kill may have left a charge unsynced


class Handler(BaseHTTPRequestHandler):
    def reply(self, value: object) -> None:
        body = json.dumps(value).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self) -> None:
        self.reply([purchase for purchase, in database.execute("SELECT purchase FROM charges")])

    def do_POST(self) -> None:
        charge = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        purchase = charge["purchase"]
        added = database.execute(
            "INSERT OR IGNORE INTO charges VALUES (?, ?)", [purchase, charge.get("key")])
        sometimes(added.rowcount == 0, "A repeated charge is ignored")
        query = "SELECT count(*) FROM charges WHERE purchase = ?"
        count = database.execute(query, [purchase]).fetchone()[0]
        always(count == 1, "No purchase is charged twice", purchase=purchase, count=count)
        self.reply({"charged": purchase})


HTTPServer(("", 8000), Handler).serve_forever()
