# The stock applications, one folder per family.
add_subdirectory(commit)
partita_add_library(applications PRECOMPILED trials
                    PUBLIC partita::trials partita::checkers partita::commit
                    PRIVATE partita::sqlite SQLite::SQLite3)
add_subdirectory(libraft)
