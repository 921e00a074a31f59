# The programs that tests run, and their paths.
configure_file(test_paths.cpp.in test_paths.cpp @ONLY)
add_library(partita_test_paths STATIC ${CMAKE_CURRENT_BINARY_DIR}/test_paths.cpp)
target_include_directories(partita_test_paths PRIVATE .)
target_compile_features(partita_test_paths PRIVATE cxx_std_20)

# partita_add_plain_program(SOURCE OPTION...)
#
# A program under test. No flag of this build, such as a sanitizer, may reach it.
function(partita_add_plain_program source)
    cmake_path(ABSOLUTE_PATH source NORMALIZE)
    cmake_path(GET source STEM name)
    set(options ${ARGN})
    list(FILTER options EXCLUDE REGEX ^-static)
    # Debug information has the path of the checkout, so other checkouts cannot use the object.
    if(NOT -g IN_LIST options)
        set(launcher ${CMAKE_CXX_COMPILER_LAUNCHER})
    endif()
    add_custom_command(
        OUTPUT ${name} DEPENDS ${source} DEPFILE ${name}.d VERBATIM
        COMMAND ${launcher} ${CMAKE_CXX_COMPILER} -std=c++20 ${options} -MD -MF ${name}.d
                -MT ${name} -c ${source} -o ${name}.o
        COMMAND ${CMAKE_CXX_COMPILER} ${ARGN} ${name}.o -o ${name})
    add_custom_target(partita_plain_${name} ALL DEPENDS ${name})
endfunction()

partita_add_plain_program(programs/async_log.cpp -g -static)
partita_add_plain_program(programs/chain.cpp -O1 -static)
partita_add_plain_program(programs/edited_store.cpp -static-libstdc++ -static-libgcc)
partita_add_plain_program(programs/promised_store.cpp -O1 -static)
partita_add_plain_program(programs/random_calls.cpp -static)
partita_add_plain_program(programs/small_stores.cpp -g -static-libstdc++ -static-libgcc)
partita_add_plain_program(programs/takeover.cpp -O1 -static)
partita_add_plain_program(../entrances/maelstrom/nodes/gossip.cpp)

# `partita` with applications of the tests.
foreach(name leaky versioned between_events)
    add_executable(partita_${name} EXCLUDE_FROM_ALL ${name}_program.cpp)
    target_link_libraries(partita_${name} PRIVATE partita::cli)
    target_include_directories(partita_${name} PRIVATE .)
    set_target_properties(
        partita_${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
    partita_set_build_options(partita_${name})
endforeach()

# One application of actors, with its bug (0) and with the fix (1).
foreach(is_fixed 0 1)
    add_executable(partita_tickets_${is_fixed} tickets_program.cpp)
    target_compile_definitions(partita_tickets_${is_fixed} PRIVATE PARTITA_TEST_FIXED=${is_fixed})
    target_link_libraries(partita_tickets_${is_fixed} PRIVATE partita::main)
    partita_set_build_options(partita_tickets_${is_fixed})
endforeach()
