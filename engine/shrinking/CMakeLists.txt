# Shrinking, and the search for a failure near a stored schedule. Users link partita::exploration.
partita_add_library(shrinking WARM PUBLIC partita::histories PRIVATE partita::editing)
