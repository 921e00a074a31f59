partita_add_library(messages PUBLIC partita::text)
