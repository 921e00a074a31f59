partita_add_library(
    options INTERNAL COLD PRECOMPILED trials
    PUBLIC partita::report partita::workers
    PRIVATE_HEADERS CLI11::CLI11)
