partita_add_library(
    campaign INTERNAL COLD PRECOMPILED trials
    PUBLIC partita::searches partita::exhausting partita::suites
    PRIVATE_HEADERS CLI11::CLI11)
