partita_add_library(searches INTERNAL PRECOMPILED trials PUBLIC partita::options)
