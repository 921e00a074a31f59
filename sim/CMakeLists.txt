partita_add_library(world PUBLIC partita::actors partita::schedules)
partita_add_bundle(sim world runtime)
add_subdirectory(linux)
