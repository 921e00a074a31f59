partita_add_library(
    command_line INTERNAL COLD PRECOMPILED trials
    PUBLIC partita::searches
    PRIVATE partita::recordings partita::why
    PRIVATE_HEADERS CLI11::CLI11)
