# Partisan's commit protocols. Separate from the other applications, so that tools/run can search
# one of them early in the first build.
partita_add_library(commit PRECOMPILED trials PUBLIC partita::runner)
# The private headers with the messages and client helpers are shared with those applications.
target_include_directories(partita_commit PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/../src)
