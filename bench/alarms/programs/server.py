"""See server.cluster."""
import contextlib
import socketserver
import threading

lock = threading.Lock()
total = 0


def add(amount: int) -> int:
    global total
    with lock:
        total += amount
        return total


class Handler(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        with contextlib.suppress(OSError):
            for line in self.rfile:
                self.wfile.write(b"%d\n" % add(int(line)))


socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("", 7000), Handler).serve_forever()
