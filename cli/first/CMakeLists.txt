add_library(partita_first_main OBJECT EXCLUDE_FROM_ALL main.cpp)
target_link_libraries(
    partita_first_main PUBLIC partita::commit partita::command_line partita::crash_test)
partita_set_build_options(partita_first_main STRICT)
partita_precompile_library(partita_first_main trials HOT)

add_executable(partita_first)
set_target_properties(partita_first PROPERTIES OUTPUT_NAME partita)
target_link_libraries(partita_first PRIVATE partita_first_main)
if(NOT PROJECT_IS_TOP_LEVEL)
    set_target_properties(partita_first PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
