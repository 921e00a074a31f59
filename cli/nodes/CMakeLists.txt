partita_add_library(
    nodes INTERNAL COLD PRECOMPILED trials
    PUBLIC partita::options
    PRIVATE prometheus-cpp::pull)
