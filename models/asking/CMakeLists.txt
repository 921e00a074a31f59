partita_add_library(asking PRECOMPILED trials PUBLIC partita::simulation partita::sockets)
