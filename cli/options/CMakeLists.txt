partita_add_library(
    options INTERNAL COLD PRECOMPILED trials
    PUBLIC partita::report
    PRIVATE_HEADERS CLI11::CLI11)
