# Each example is a project of its own that also builds as part of this one.
add_subdirectory(checker)
add_subdirectory(consumer)
add_subdirectory(retries)
add_subdirectory(simulation)
add_subdirectory(starter)
add_subdirectory(talk)
add_subdirectory(two_phase_commit)
