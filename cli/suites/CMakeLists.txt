partita_add_library(
    suite_command INTERNAL COLD PRECOMPILED trials
    PUBLIC partita::searches partita::suites partita::test_runners)
