"""file_steps.py STEPS changes files in the working directory. STEPS is a list in JSON."""
import json
import os
import sys


def perform(steps: list[list]) -> None:
    for verb, *words in steps:
        if verb == "print":
            os.write(1, words[0].encode())
        elif verb == "create":
            os.open(words[0], os.O_CREAT | os.O_EXCL | os.O_WRONLY, 0o644)
        elif verb == "write":
            name, offset, size, letter = words
            os.pwrite(os.open(name, os.O_WRONLY), letter.encode() * size, offset)
        elif verb == "fsync":
            os.fsync(os.open(words[0], os.O_RDONLY))
        else:
            {"rename": os.rename, "remove": os.remove, "truncate": os.truncate}[verb](*words)


if __name__ == "__main__":
    perform(json.loads(sys.argv[1]))
