# Separate, so that only the `partita` program links the guest kernel.
partita_add_library(
    process_cluster INTERNAL COLD PRECOMPILED trials PUBLIC partita::trials partita::processes)
