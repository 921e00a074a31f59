#!/bin/sh
# Replace the three commands with those of your program.
exec partita crash-test --setup 'python3 save.py old' --check 'python3 check.py' -- \
    python3 save.py new "$@"
