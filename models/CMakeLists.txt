# Checkers, trials, stock applications and overlay experiments.
add_subdirectory(checkers)
add_subdirectory(trials)
add_subdirectory(applications)
add_subdirectory(studies)
add_subdirectory(applications/processes)
