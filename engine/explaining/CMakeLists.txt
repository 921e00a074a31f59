# Why a trial has failed.
add_subdirectory(disks)
partita_add_library(
    explaining INTERNAL COLD PRECOMPILED trials PUBLIC partita::replaying partita::disks)
