# Tests and their results as values. Separate from their runners, which need the guest kernel.
partita_add_library(test_lists INTERNAL COLD PRECOMPILED trials PUBLIC partita::runner)
