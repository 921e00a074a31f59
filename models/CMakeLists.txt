# Checkers, trials, stock applications, test runners, programs and overlay experiments.
add_subdirectory(checkers)
add_subdirectory(trials)
add_subdirectory(applications)
add_subdirectory(studies)

# The engine: it neither prints nor knows an option.
add_subdirectory(workers)
add_subdirectory(wording)
add_subdirectory(replaying)
add_subdirectory(explaining)
add_subdirectory(searching)
add_subdirectory(exhausting)
