partita_add_library(
    cluster INTERNAL COLD PRECOMPILED trials PUBLIC partita::recordings partita::trials)
