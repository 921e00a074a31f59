# Separate, so that only programs that test other programs link the guest kernel.
partita_add_library(
    process_cluster COLD PRECOMPILED trials
    PUBLIC partita::trials partita::processes PRIVATE partita::workloads partita::compose)
