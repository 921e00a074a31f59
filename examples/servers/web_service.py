#!/usr/bin/python3
"""The service behind the proxies. Each number is an empty file, synced before the reply."""
import json
import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Handler(BaseHTTPRequestHandler):
    def do_PUT(self) -> None:
        with open(f"data{self.path}", "w") as file:
            os.fsync(file)
        os.fsync(directory)
        self.reply(b"")

    def do_GET(self) -> None:
        self.reply(json.dumps(os.listdir(directory)).encode())

    def reply(self, body: bytes) -> None:
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


directory = os.open("data", os.O_RDONLY)
ThreadingHTTPServer(("", 8000), Handler).serve_forever()
