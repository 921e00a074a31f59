partita_add_library(isolation PRECOMPILED trials PUBLIC partita::simulation)
partita_add_bundle(workers isolation trials)
