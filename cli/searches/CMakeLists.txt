partita_add_library(searches INTERNAL COLD PRECOMPILED trials PUBLIC partita::options)
