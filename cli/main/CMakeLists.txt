# run_program for a user's own applications.
partita_add_library(main PRECOMPILED trials PUBLIC partita::trials PRIVATE partita::commands)
