# The program with the stock applications. A user's own program links partita::cli in the same way.
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
list(FILTER sources EXCLUDE REGEX "/main.cpp$")
add_library(partita_program_commands STATIC EXCLUDE_FROM_ALL ${sources})
target_link_libraries(
    partita_program_commands
    PUBLIC partita::cli partita::compose partita::process_cluster partita::suite_command
           $<TARGET_NAME_IF_EXISTS:partita::libraft> partita::commands partita::crash_test
           partita::maelstrom partita::searches partita::debug partita::why)
partita_set_build_options(partita_program_commands STRICT)
partita_precompile_library(partita_program_commands trials COLD)

# The download links this object too. It precedes all libraries, so it is not COLD.
add_library(partita_program_main OBJECT EXCLUDE_FROM_ALL main.cpp)
target_link_libraries(partita_program_main PUBLIC partita::applications partita_program_commands)
partita_set_build_options(partita_program_main STRICT)
partita_precompile_library(partita_program_main trials HOT)

add_executable(partita_program)
add_executable(partita::program ALIAS partita_program)
set_target_properties(
    partita_program PROPERTIES OUTPUT_NAME partita EXPORT_NAME program
                               RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
target_link_libraries(partita_program PRIVATE partita_program_main)
add_dependencies(partita_product partita_program)
if(PARTITA_INSTALL AND (CMAKE_CROSSCOMPILING_EMULATOR OR NOT CMAKE_CROSSCOMPILING))
    set(program ${CMAKE_CROSSCOMPILING_EMULATOR} $<TARGET_FILE:partita_program>)
    add_custom_command(
        TARGET partita_program POST_BUILD VERBATIM
        COMMAND ${CMAKE_COMMAND} "-Dprogram=${program}" -Dshare=${PROJECT_BINARY_DIR}/share
                -P ${PROJECT_SOURCE_DIR}/cmake/PartitaManual.cmake)
endif()
if(NOT PROJECT_IS_TOP_LEVEL)
    set_target_properties(partita_program PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
