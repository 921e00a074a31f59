"""`save.py TEXT [--sync]` replaces the file `settings`, and then prints `saved`."""
import os
import sys

syncs = "--sync" in sys.argv
with open("settings.new", "w") as file:
    file.write(sys.argv[1])
    file.flush()
    os.fsync(file.fileno())
os.replace("settings.new", "settings")
if syncs:  # Without this, a power loss can undo the rename.
    os.fsync(os.open(".", os.O_RDONLY))
print("saved")
