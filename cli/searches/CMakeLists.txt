# What the commands that search share: their options and their reports.
partita_add_library(searches INTERNAL COLD PRECOMPILED trials PUBLIC partita::why)
