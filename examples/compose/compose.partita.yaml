# An ordinary override file, which Partita adds to the Compose file next to it. With nothing filled
# in, a search shows only whether each service comes back after faults.

# Services that exist only for the test. The profile keeps them out of `docker compose up`.
services: {}
#  writer:
#    build: tests
#    command: ./client.py add
#    profiles: [test]
#  reader:
#    build: tests
#    command: ./client.py read
#    profiles: [test]

x-partita:
  client: []  # work while there are faults, and must exit with 0
  final: []   # start when the faults have ended
  spare: []   # run, but get no faults
  skip: []    # do not run
  # Any other line of a cluster file. Write $$ for a dollar sign.
  # check: set-full
  # faults: kill crash partition, at most 1
  # forbid: ^(Traceback|panic:)
