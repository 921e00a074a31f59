#!/usr/bin/env python3
"""Only the service account's authority may vouch for the Kubernetes API server.

usage: check_authority.py PARTITA
Runs in its own mount and network namespaces; exits with 77 if it cannot create them.
"""

import os
import shutil
import socket
import ssl
import subprocess
import sys
from pathlib import Path

ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")
UNSHARE = ["unshare", "--mount", "--net"]


def run(line: str) -> None:
    subprocess.run(line.split(), check=True, capture_output=True)


def sends_token(partita: str, authority: str) -> bool:
    """Whether a node sends its token to a server with the certificate of that authority."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(f"{authority}.pem", f"{authority}.key")
    with socket.create_server(("127.0.0.1", 0)) as server:
        source = f"kubernetes:app=kv:9000@https://127.0.0.1:{server.getsockname()[1]}"
        flags = f"node --app kv --name n1 --listen 127.0.0.1:0 --discover {source}"
        with subprocess.Popen([partita, *flags.split()]) as node:
            try:
                with context.wrap_socket(server.accept()[0], server_side=True) as client:
                    return b"Bearer test-token" in client.recv(4096)
            except (ssl.SSLError, ConnectionError):
                return False
            finally:
                node.kill()


def check(partita: str) -> None:
    socket.setdefaulttimeout(30)
    run("ip link set lo up")
    run("mount -t tmpfs none /var/run")
    run("mount -t tmpfs none /etc/ssl/certs")
    ACCOUNT.mkdir(parents=True)
    os.chdir(ACCOUNT)
    for name in ("account", "system"):
        run(f"openssl req -x509 -newkey ed25519 -nodes -subj /CN={name} -keyout {name}.key"
            f" -out {name}.pem -addext subjectAltName=IP:127.0.0.1")
    Path("token").write_text("test-token")
    shutil.copy("account.pem", "ca.crt")
    shutil.copy("system.pem", "/etc/ssl/certs")
    run("openssl rehash /etc/ssl/certs")
    assert sends_token(partita, "account")
    assert not sends_token(partita, "system")


if __name__ == "__main__":
    if sys.argv[2:] == ["--inside"]:
        check(sys.argv[1])
    elif subprocess.call([*UNSHARE, "true"]) != 0:
        print("skipped: no right to make namespaces")
        sys.exit(77)
    else:
        sys.exit(subprocess.call([*UNSHARE, sys.executable, *sys.argv, "--inside"]))
