# Converts what the clients of a trial did into histories for the checkers.
partita_add_library(histories PRECOMPILED trials PUBLIC partita::runner partita::checkers)
