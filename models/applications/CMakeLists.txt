# The stock applications, one folder per family.
add_subdirectory(commit)
partita_add_library(applications PRECOMPILED trials
                    PUBLIC partita::trials partita::checkers partita::commit
                    PRIVATE partita::sqlite SQLite::SQLite3)
# Only this source names kinds of fault, so a new kind need not compile the others again.
set_source_files_properties(src/stock.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
add_subdirectory(libraft)
