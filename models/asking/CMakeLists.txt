partita_add_library(asking PUBLIC partita::simulation partita::sockets)
