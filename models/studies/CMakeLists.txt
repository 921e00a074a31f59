# Experiments with thousands of nodes, compared with published results.
partita_add_library(studies PUBLIC partita::runtime partita::sim partita::text)
