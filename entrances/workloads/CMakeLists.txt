# What cluster files and Maelstrom know about a workload, apart from how its requests travel.
partita_add_library(
    workloads INTERNAL COLD PRECOMPILED trials PUBLIC partita::simulation PRIVATE rapidcheck)
