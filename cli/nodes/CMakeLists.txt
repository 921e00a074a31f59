partita_add_library(nodes INTERNAL COLD PRECOMPILED trials PUBLIC partita::options partita::trials)
