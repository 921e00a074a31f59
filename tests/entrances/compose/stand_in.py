#!/usr/bin/python3
"""Answers as Compose does, for one file in the syntax of JSON with `${NAME}` and `env_file`."""
import json
import os
import pathlib
import re
import sys


def assignments(path):
    lines = path.read_text().splitlines() if path.exists() else []
    return dict(it.split("=", 1) for it in lines)


def project_in(file, variables):
    text = re.sub(r"\$\$|\$\{(\w+)\}", lambda it: variables[it[1]] if it[1] else it[0],
                  file.read_text())
    project = json.loads(text)
    for service in project["services"].values():
        own = service.setdefault("environment", {})
        own.update({name: variables[name] for name, value in own.items() if value is None})
        if "env_file" in service:
            own.update(assignments(file.parent / service.pop("env_file")))
    return project


def main():
    if "version" in sys.argv:
        return print("2.30.0")
    file = pathlib.Path(sys.argv[sys.argv.index("--file") + 1])
    variables = assignments(file.parent / ".env") | dict(os.environ)
    if "--environment" in sys.argv:
        return print(*(f"{name}={value}" for name, value in variables.items()), sep="\n")
    if "--no-interpolate" in sys.argv:
        return print(file.read_text())
    return print(json.dumps(project_in(file, variables)))


main()
