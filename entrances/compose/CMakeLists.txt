# From a Compose file to the text of a cluster file. It knows nothing of trials.
partita_add_library(compose INTERNAL COLD PUBLIC partita::text PRIVATE partita::images)
