# The stock applications, one folder per family.
partita_add_library(applications PRECOMPILED trials PUBLIC partita::trials partita::checkers
                    PRIVATE partita::sqlite SQLite::SQLite3)
add_subdirectory(libraft)
add_subdirectory(maelstrom)
