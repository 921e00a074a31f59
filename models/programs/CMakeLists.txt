# Everything that is specific to unchanged programs, above the guest kernel.
#
# trial/ is compiled into partita::runner and search/ into partita::exploration, because an
# application that links only those may set application::runs_programs.
add_subdirectory(workloads)
add_subdirectory(compose)
add_subdirectory(cluster)
add_subdirectory(maelstrom)
