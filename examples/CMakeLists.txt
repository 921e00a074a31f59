# Each example is a project of its own that also builds as part of this one.
add_subdirectory(checker)
add_subdirectory(consumer)
add_subdirectory(retries)
add_subdirectory(simulation)
add_subdirectory(talk)
add_subdirectory(two_phase_commit)

# `partita init` copies this one, so its project knows nothing of ours. tools/lint needs the flags.
add_executable(starter EXCLUDE_FROM_ALL starter/main.cpp)
target_link_libraries(starter PRIVATE partita::main)
