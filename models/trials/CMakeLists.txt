partita_add_library(
    simulation
    PUBLIC partita::world partita::nemesis partita::checkers
    PRIVATE rapidcheck)
add_subdirectory(../asking ../asking)
partita_add_bundle(trials simulation asking sim faults)
