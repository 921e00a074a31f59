# Separate, so that only programs that test other programs link the guest kernel.
partita_add_library(
    cluster_files COLD PRECOMPILED trials
    PUBLIC partita::simulation partita::processes
    PRIVATE partita::workloads partita::compose partita::test_runners)
partita_add_bundle(process_cluster cluster_files trials)
