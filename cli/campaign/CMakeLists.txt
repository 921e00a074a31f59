partita_add_library(
    campaign INTERNAL COLD PRECOMPILED trials
    PUBLIC partita::searches partita::corpus
    PRIVATE_HEADERS CLI11::CLI11)
