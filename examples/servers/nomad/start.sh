#!/bin/sh
cat >/tmp/nomad.hcl <<END
data_dir = "$PWD/data"
disable_update_check = true
server {
  enabled = true
  bootstrap_expect = 3
  num_schedulers = 1
  raft_snapshot_threshold = $SNAPSHOT
  raft_trailing_logs = $SNAPSHOT
  raft_snapshot_interval = "2s"
  server_join {
    retry_join = ["nomad-1", "nomad-2", "nomad-3"]
    retry_interval = "1s"
  }
}
END
# A new machine cannot take the name of an old one for some minutes.
exec nomad agent -config /tmp/nomad.hcl -bind "$(hostname -i)" -node "$(hostname -i)"
