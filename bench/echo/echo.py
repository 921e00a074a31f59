"""Answers each line of JSON, as a Maelstrom echo node does."""
import json
import sys

for line in sys.stdin:
    message = json.loads(line)
    message["body"]["type"] = "echo_ok"
    print(json.dumps(message), flush=True)
