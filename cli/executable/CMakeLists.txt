# The program with the stock applications. A user's own program links partita::cli in the same way.
add_executable(partita_program main.cpp command_crash_test.cpp command_debug.cpp command_doctor.cpp
                               command_images.cpp command_maelstrom.cpp command_test.cpp
                               compose_keys.cpp crash_causes.cpp crash_search.cpp
                               maelstrom_extension.cpp program_wrapper.cpp)
add_executable(partita::program ALIAS partita_program)
set_target_properties(
    partita_program PROPERTIES OUTPUT_NAME partita EXPORT_NAME program
                               RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
target_link_libraries(partita_program PRIVATE partita::cli partita::compose
                                              partita::process_cluster partita::suites)
if(TARGET partita::libraft)
    target_link_libraries(partita_program PRIVATE partita::libraft)
endif()
target_link_libraries(partita_program PRIVATE partita::commands partita::maelstrom
                                              partita::searches partita::debug partita::why)
partita_set_build_options(partita_program STRICT)
add_dependencies(partita_product partita_program)
if(PARTITA_INSTALL AND NOT CMAKE_CROSSCOMPILING)
    add_custom_command(
        TARGET partita_program POST_BUILD VERBATIM
        COMMAND ${CMAKE_COMMAND} -Dprogram=$<TARGET_FILE:partita_program>
                -Dshare=${PROJECT_BINARY_DIR}/share
                -P ${PROJECT_SOURCE_DIR}/cmake/PartitaManual.cmake)
endif()
if(NOT PROJECT_IS_TOP_LEVEL)
    set_target_properties(partita_program PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
