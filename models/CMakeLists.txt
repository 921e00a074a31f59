# How a user describes an application and its properties; checkers, stock applications and studies.
add_subdirectory(checkers)
add_subdirectory(trials)
add_subdirectory(histories)
add_subdirectory(asking)
add_subdirectory(applications)
add_subdirectory(studies)
