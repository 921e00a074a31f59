# The engine neither prints nor reads an option.
add_subdirectory(editing)
add_subdirectory(shrinking)
add_subdirectory(drawing)
add_subdirectory(workers)
add_subdirectory(wording)
add_subdirectory(replaying)
add_subdirectory(explaining)
add_subdirectory(searching)

partita_add_bundle(simulation exploration)
partita_add_bundle(trials simulation asking sim faults)
