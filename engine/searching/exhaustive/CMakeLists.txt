# The source of trials for an exhaustive search.
partita_add_library(
    exhausting INTERNAL COLD PRECOMPILED trials PUBLIC partita::searching PRIVATE partita::sockets)
