# The ways to describe a system of unchanged programs.
add_subdirectory(workloads)
add_subdirectory(compose)
add_subdirectory(suites)
add_subdirectory(cluster)
add_subdirectory(crash_test)
add_subdirectory(maelstrom)
