"""Runs after each crash. Standard input has what the command had printed until then."""
import sys

allowed = ["new"] if "saved" in sys.stdin.read() else ["old", "new"]
with open("settings") as file:
    settings = file.read()
if settings not in allowed:
    sys.exit(f"the settings are {settings!r}, expected one of {allowed}")
