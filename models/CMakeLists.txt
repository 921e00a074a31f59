# Checkers, trials, stock applications, programs and overlay experiments.
add_subdirectory(checkers)
add_subdirectory(trials)
add_subdirectory(applications)
add_subdirectory(studies)
add_subdirectory(programs)
