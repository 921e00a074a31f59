partita_add_library(
    testing COLD PRECOMPILED trials PUBLIC partita::trials PRIVATE partita::why)
