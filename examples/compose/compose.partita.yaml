# An ordinary override file, which Partita adds to the Compose file next to it. With nothing filled
# in, a search shows only whether each service comes back after faults.

# Services that exist only for the test. The profile keeps them out of `docker compose up`.
services: {}
#  e2e:
#    build: tests
#    command: pytest
#    profiles: [test]

x-partita:
  # The services that run your end-to-end tests. Partita makes each call between services fail.
  tests: []

  # To check that no data is lost, say how to add a number and how to read all numbers.
  # Write $$ for a dollar sign.
  # workload: set
  # op:
  #   add: curl -fsS -d number=$${value} http://web:8000/numbers
  #   read: curl -fsS http://web:8000/numbers

  spare: []   # run, but get no faults
  skip: []    # do not run
  # Any other line of a cluster file.
  # faults: kill crash partition, at most 1
  # forbid: ^(Traceback|panic:)
