# The tests of a suite: each is searched as a single program, within one budget.
add_subdirectory(lists)
add_subdirectory(runners)
partita_add_library(
    suites INTERNAL COLD PRECOMPILED trials PUBLIC partita::searching partita::test_lists)
