# run_program with everything: stock applications, studies and discovery.
partita_add_library(
    cli COLD PRECOMPILED trials
    PUBLIC partita::applications partita::testing
    PRIVATE partita::commands partita::discovery partita::studies)
target_include_directories(
    partita_cli PUBLIC $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/cli/main/include>)

include(PartitaPage)
partita_inline_page(partita_cli overlay)
