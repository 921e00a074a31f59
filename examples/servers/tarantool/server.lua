box.cfg{wal_mode = "fsync"}
box.schema.space.create("numbers", {if_not_exists = true})
box.space.numbers:create_index("primary", {if_not_exists = true})
box.schema.user.grant("guest", "read,write", "space", "numbers", {if_not_exists = true})
box.cfg{listen = 3301}
