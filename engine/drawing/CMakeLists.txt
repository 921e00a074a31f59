# Random search, shrinking, and the search for a failure near a stored schedule.
partita_add_library(exploration WARM PRECOMPILED trials PUBLIC partita::histories)
