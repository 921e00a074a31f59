# Draws the schedules of a random search. explore() also shrinks the failure that it finds.
partita_add_library(exploration WARM PUBLIC partita::shrinking PRIVATE partita::editing)
