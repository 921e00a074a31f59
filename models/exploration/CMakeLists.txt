# Random search, shrinking, and the search for a failure near a stored schedule.
partita_add_library(
    exploration WARM PRECOMPILED trials PART ../programs/search PUBLIC partita::histories)
