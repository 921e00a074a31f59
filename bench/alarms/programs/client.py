"""The client of all servers: `client.py probe|load|final [HOST]`. It expects any fault."""
import os
import socket
import sys
import threading
import time

ADDRESS = (sys.argv[2] if len(sys.argv) > 2 else "server", 7000)
THREADS = 3
SESSIONS = 3
AMOUNTS = (1, 20, 300)
TIMEOUT_SECONDS = 2
PAUSE_SECONDS = 0.2


def run_session() -> bool:
    """Returns whether all requests were answered. A restart resets the total, but it also ends
    the connection, so within a session the total grows by at least each amount."""
    total = 0
    try:
        with socket.create_connection(ADDRESS, TIMEOUT_SECONDS) as peer:
            replies = peer.makefile("rb")
            for amount in AMOUNTS:
                peer.sendall(b"%d\n" % amount)
                reply = replies.readline()
                if not reply.endswith(b"\n"):
                    return False
                if int(reply) < total + amount:
                    print(f"{total} and {amount} gave {int(reply)}", file=sys.stderr, flush=True)
                    os._exit(1)
                total = int(reply)
    except OSError:
        return False
    return True


def run_sessions() -> None:
    for _ in range(SESSIONS):
        run_session()
        time.sleep(PAUSE_SECONDS)


if sys.argv[1] == "probe":
    sys.exit(0 if run_session() else 1)
elif sys.argv[1] == "load":
    for _ in range(THREADS):
        threading.Thread(target=run_sessions).start()
else:
    while not run_session():
        time.sleep(PAUSE_SECONDS)
