#!/usr/bin/python3
"""members.py create NODE ...: forms the cluster, with a bucket and a key.
members.py add SERVER NODE: gives NODE the role of the old node of that name. It may run twice.
members.py call SERVER ENDPOINT [BODY]: calls the admin API."""
import json
import socket
import sys
from typing import Any

from kv_adapter import Web

KEY = {"accessKeyId": "GK" + "1" * 24, "secretAccessKey": "1" * 64}
web = Web(3903)


def call(server: str, endpoint: str, body: object = None) -> Any:
    method = "GET" if body is None else "POST"
    return json.loads(web.call(server, method, f"/v2/{endpoint}", json.dumps(body),
                               Authorization="Bearer example"))


def assign(server: str, nodes: list[str]) -> None:
    """A node's name is also its zone. An old node of that name loses its role."""
    ids = {it: next(iter(call(it, "GetNodeInfo?node=self")["success"])) for it in nodes}
    for each in nodes[:-1] or [server]:
        peers = [f"{ids[it]}@{socket.gethostbyname(it)}:3901" for it in nodes if it != each]
        if not all(it["success"] for it in call(each, "ConnectClusterNodes", peers)):
            sys.exit(f"{each} cannot connect")
    layout = call(server, "GetClusterLayout")
    if set(ids.values()) <= {it["id"] for it in layout["roles"]}:
        return
    old = [{"id": it["id"], "remove": True} for it in layout["roles"] if it["zone"] in nodes]
    new = [{"id": ids[it], "zone": it, "capacity": 10**9, "tags": []} for it in nodes]
    call(server, "UpdateClusterLayout", {"roles": old + new})
    call(server, "ApplyClusterLayout", {"version": layout["version"] + 1})


action, server = sys.argv[1:3]
if action == "create":
    assign(server, sys.argv[2:])
    bucket = call(server, "CreateBucket", {"globalAlias": "test"})["id"]
    call(server, "ImportKey", KEY)
    call(server, "AllowBucketKey", {"bucketId": bucket, "accessKeyId": KEY["accessKeyId"],
                                    "permissions": {"read": True, "write": True}})
elif action == "add":
    assign(server, sys.argv[3:])
    # Garage would wait indefinitely for the old node. The two others have the data.
    version = call(server, "GetClusterLayout")["version"]
    call(server, "ClusterLayoutSkipDeadNodes", {"version": version, "allowMissingData": True})
elif call(server, sys.argv[3], json.loads((sys.argv[4:] or ["{}"])[0]))["error"]:
    sys.exit(1)
