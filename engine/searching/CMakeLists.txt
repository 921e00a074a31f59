# The one search loop, its verdict, and what it does with a failure.
partita_add_library(searching INTERNAL COLD PRECOMPILED trials PUBLIC partita::replaying)
add_subdirectory(exhaustive)
