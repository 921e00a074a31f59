#!/usr/bin/python3
"""members.py ready: on a server's machine, succeeds if that server votes.
members.py transfer SERVER: makes it the leader.
members.py remove SERVER ADDRESS: asks SERVER to forget that node. It may run twice."""
import json
import socket
import sys

from kv_adapter import Web

web = Web(4646)
action, server = sys.argv[1], (sys.argv[2:] or [socket.gethostname()])[0]
address = (sys.argv[3:] or [socket.gethostbyname(server)])[0] + ":4647"
members = json.loads(web.call(server, "GET", "/v1/operator/raft/configuration"))["Servers"]
member = next((it for it in members if it["Address"] == address), None)
if action == "ready":
    sys.exit(0 if member and member["Voter"] else 1)
elif action == "transfer":
    web.call(server, "PUT", f"/v1/operator/raft/transfer-leadership?address={address}")
else:
    web.call(server, "PUT", f"/v1/agent/force-leave?node={sys.argv[3]}.global&prune=1")
    if member:
        web.call(server, "DELETE", f"/v1/operator/raft/peer?id={member['ID']}")
