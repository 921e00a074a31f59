# The source of trials for a crash test.
partita_add_library(
    crash_states INTERNAL COLD PRECOMPILED trials PUBLIC partita::searching partita::cluster_files)
