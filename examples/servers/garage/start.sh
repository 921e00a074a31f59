#!/bin/sh
cat >/tmp/garage.toml <<END
metadata_dir = "$PWD/meta"
data_dir = "$PWD/data"
db_engine = "$ENGINE"
metadata_fsync = true
data_fsync = true
replication_factor = 3
rpc_bind_addr = "0.0.0.0:3901"
rpc_public_addr = "$(hostname -i):3901"
rpc_secret = "$(printf %064d 1)"
s3_api = { s3_region = "garage", api_bind_addr = "0.0.0.0:3900" }
admin = { admin_token = "example", api_bind_addr = "0.0.0.0:3903" }
END
exec garage --config /tmp/garage.toml server
