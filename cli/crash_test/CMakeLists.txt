partita_add_library(
    crash_test INTERNAL COLD PRECOMPILED trials PUBLIC partita::searches partita::crash_states)
