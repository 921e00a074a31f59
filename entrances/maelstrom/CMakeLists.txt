# Separate, so that the other applications do not need partita::processes.
partita_add_library(
    maelstrom INTERNAL PRECOMPILED trials
    PUBLIC partita::trials PRIVATE partita::process_cluster partita::workloads)
