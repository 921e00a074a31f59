partita_add_library(
    crash_test INTERNAL COLD PRECOMPILED trials PUBLIC partita::searches partita::cluster_files)
