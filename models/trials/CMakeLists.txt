partita_add_library(
    runner WARM PART ../programs/trial PUBLIC partita::world partita::nemesis PRIVATE rapidcheck)
# Uses only the headers of the checkers, which would add a quarter to the first stage of tools/run.
target_include_directories(
    partita_runner PUBLIC $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/models/checkers/include>)
add_subdirectory(../histories ../histories)
add_subdirectory(../exploration ../exploration)
partita_add_bundle(simulation exploration)
add_subdirectory(../asking ../asking)
partita_add_bundle(trials simulation asking sim faults)
