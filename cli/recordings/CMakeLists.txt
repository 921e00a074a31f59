partita_add_library(recordings INTERNAL COLD PRECOMPILED trials PUBLIC partita::nodes partita::why)
