#!/usr/bin/python3
"""Answers the requests after `init` with its arguments in turn, and then repeats the last one.

An argument is members of a reply, `exit`, `loop`, or a line to print.
"""

import json
import sys

replies: list[str] = ['"type":"init_ok"', *sys.argv[1:]]
for line in sys.stdin:
    request = json.loads(line)
    reply = replies.pop(0) if len(replies) > 1 else replies[0]
    if reply == "exit":
        sys.exit("out of replies")
    while reply == "loop":
        print("again", file=sys.stderr)
    if reply.startswith('"'):
        body = {"type": request["body"]["type"] + "_ok", "in_reply_to": request["body"]["msg_id"]}
        reply = json.dumps({"src": request["dest"], "dest": request["src"],
                            "body": body | json.loads("{" + reply + "}")})
    print(reply, flush=True)
