# src/programs is here and not with the entrances, because an application that links only this
# library may set application::runs_programs.
partita_add_library(runner WARM PUBLIC partita::world partita::nemesis PRIVATE rapidcheck)
# Uses only the headers of the checkers, which would add a quarter to the first stage of tools/run.
target_include_directories(
    partita_runner PUBLIC $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/models/checkers/include>)
