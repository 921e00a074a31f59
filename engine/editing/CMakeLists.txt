# What both drawing and shrinking need to read and change a schedule.
partita_add_library(editing INTERNAL WARM PUBLIC partita::runner)
