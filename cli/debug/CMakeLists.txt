partita_add_library(
    debug INTERNAL COLD PRECOMPILED trials PUBLIC partita::report partita::disks partita::processes)
