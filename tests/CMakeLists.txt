# tests/NAME/*.cpp becomes the GoogleTest program partita_NAME_tests. If NAME is a library, the
# program links only that library; otherwise it links all of them.
find_package(GTest 1.12 CONFIG REQUIRED)
include(GoogleTest)

# Each test file has a namespace of its own, so that unity builds can combine them.
set(CMAKE_UNITY_BUILD_BATCH_SIZE 16)

# Tests need little optimisation. g++ compiles them fastest with -Og, which clang treats as -O1.
set(PARTITA_TEST_OPTIMIZATION -Og CACHE STRING "For the tests in a release build")
string(REGEX REPLACE "-O[12]" "${PARTITA_TEST_OPTIMIZATION}" CMAKE_CXX_FLAGS_RELEASE
                     "${CMAKE_CXX_FLAGS_RELEASE}")
# Lines for stack traces are enough here: the names of all locals take a quarter of the time.
string(REPLACE "-g " "-g1 " CMAKE_CXX_FLAGS_DEBUG "${CMAKE_CXX_FLAGS_DEBUG}")

set(CMAKE_CXX_CLANG_TIDY "")  # GoogleTest's macros drown the findings

# Paths of the test files and the program, independent of the working directory.
configure_file(test_paths.hpp.in ${CMAKE_CURRENT_BINARY_DIR}/generated/test_paths.hpp @ONLY)

# A test that cannot run here still appears in the results, as skipped.
function(partita_add_skipped_test name reason)
    add_test(NAME ${name} COMMAND ${CMAKE_COMMAND} -E echo "skipped: ${reason}")
    set_tests_properties(${name} PROPERTIES SKIP_REGULAR_EXPRESSION "^skipped: ")
endfunction()

# The result of CTest must depend only on the commit. `tools/soak properties` draws other seeds.
set(partita_property_seed 1)

function(partita_add_tests name)
    file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${name}/*.cpp)
    if(NOT sources)
        return()
    endif()
    set(target partita_${name}_tests)
    add_executable(${target} ${sources})
    if(name STREQUAL trials)
        # These tests use the stock applications.
        target_link_libraries(${target} PRIVATE partita::applications)
    elseif(name STREQUAL closure)
        target_link_libraries(${target} PRIVATE partita::trials)
    elseif(name STREQUAL searching)
        target_link_libraries(${target} PRIVATE partita::suites)
    elseif(name STREQUAL tcp)
        # These tests use private headers of the library for programs.
        target_link_libraries(${target} PRIVATE partita::processes partita::process_cluster)
        target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR}/sim/linux/src)
    elseif(name STREQUAL programs)
        # These tests use the private headers of all that searches and judges programs.
        target_link_libraries(
            ${target} PRIVATE partita::process_cluster partita::workloads partita::test_lists)
        foreach(folder IN ITEMS sim/linux/src engine/drawing/src engine/shrinking/src
                                entrances/cluster/src)
            target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR}/${folder})
        endforeach()
    elseif(name STREQUAL cli OR NOT TARGET partita::${name})
        target_link_libraries(
            ${target} PRIVATE partita::cli partita::cluster partita::nodes partita::options
                              partita::workers partita::recordings)
    else()
        target_link_libraries(${target} PRIVATE partita::${name})
    endif()
    # Some scenarios need libraft.
    if(name STREQUAL applications AND TARGET partita::libraft)
        target_link_libraries(${target} PRIVATE partita::libraft)
    endif()
    # Only these may run the program; the others build without it.
    if(TARGET partita_program AND NOT name MATCHES "^(tcp|closure|programs)$"
       AND (name STREQUAL cli OR NOT TARGET partita::${name}))
        add_dependencies(${target} partita_program)
    endif()
    target_link_libraries(${target} PRIVATE GTest::gmock GTest::gtest_main rapidcheck_gtest)
    target_include_directories(
        ${target} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/support
                          ${CMAKE_CURRENT_BINARY_DIR}/generated)
    # The tests of a library may include its private headers.
    if(TARGET partita_${name})
        get_target_property(folder partita_${name} SOURCE_DIR)
        target_include_directories(${target} PRIVATE ${folder}/src)
    endif()
    partita_set_build_options(${target})
    partita_precompile(
        ${target} tests
        HEADERS ${PARTITA_STANDARD_HEADERS} <gmock/gmock.h> <gtest/gtest.h> <rapidcheck/gtest.h>
        LINK GTest::gmock GTest::gtest_main rapidcheck_gtest)
    gtest_discover_tests(
        ${target} TEST_PREFIX ${name}. DISCOVERY_MODE PRE_TEST DISCOVERY_TIMEOUT 60
        NO_PRETTY_VALUES TEST_FILTER "-*DISABLED_*"
        WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
        PROPERTIES LABELS ${name} TIMEOUT 600 ENVIRONMENT RC_PARAMS=seed=${partita_property_seed})
endfunction()

file(GLOB folders CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}
     ${CMAKE_CURRENT_SOURCE_DIR}/*)
list(REMOVE_ITEM folders support mistakes tidy packaging docs fuzz page deploy ext4)
foreach(folder IN LISTS folders)
    if(IS_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/${folder})
        partita_add_tests(${folder})
    endif()
endforeach()

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # Version 12 sees an overrun in joined paths that is none (GCC bug 105651).
    set_source_files_properties(
        applications/scenarios_test.cpp
        PROPERTIES COMPILE_OPTIONS "-Wno-array-bounds;-Wno-restrict;-Wno-stringop-overflow")
endif()

if(TARGET partita_cli_tests)
    # Programs that the tests call.
    foreach(name leaky versioned)
        add_executable(partita_${name} support/${name}_program.cpp)
        target_link_libraries(partita_${name} PRIVATE partita::cli)
        set_target_properties(
            partita_${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
        partita_set_build_options(partita_${name})
        add_dependencies(partita_cli_tests partita_${name})
    endforeach()
endif()

if(TARGET partita_cli)
    # The program with applications of the tests, for searches by command line. Built on request.
    add_executable(partita_between_events EXCLUDE_FROM_ALL support/between_events_program.cpp)
    target_link_libraries(partita_between_events PRIVATE partita::cli)
    target_include_directories(partita_between_events PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/support)
    set_target_properties(
        partita_between_events PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
    partita_set_build_options(partita_between_events)
endif()

if(TARGET partita_sockets_tests)
    target_link_libraries(partita_sockets_tests PRIVATE OpenSSL::SSL)
endif()
target_link_libraries(partita_sqlite_tests PRIVATE partita::applications SQLite::SQLite3)
add_subdirectory(mistakes)
add_subdirectory(tidy)
add_subdirectory(packaging)
add_subdirectory(docs)
add_subdirectory(page)
if(TARGET partita_program)
    add_subdirectory(deploy)
    add_subdirectory(ext4)
    add_subdirectory(maelstrom)
    add_subdirectory(processes)
    # Fails if random searches find fewer of the known bugs of actors.
    find_package(Python3 3.11 REQUIRED COMPONENTS Interpreter)
    add_test(NAME bugs.most_quick_searches_find_their_bug
             COMMAND Python3::Interpreter -B ${PROJECT_SOURCE_DIR}/bench/bugs/main.py --quick
                     --jobs 1 --program $<TARGET_FILE:partita_program>
                     --results ${CMAKE_CURRENT_BINARY_DIR}/bugs)
    set_tests_properties(bugs.most_quick_searches_find_their_bug PROPERTIES LABELS bugs TIMEOUT 600)
    foreach(class Inventory Limits)
        add_test(NAME actor_searches.${class}
                 COMMAND Python3::Interpreter -B
                         ${CMAKE_CURRENT_SOURCE_DIR}/cli/check_actor_searches.py
                         $<TARGET_FILE:partita_program> ${class})
        set_tests_properties(actor_searches.${class} PROPERTIES LABELS bugs TIMEOUT 600)
    endforeach()
    # Fails if a short search blames a correct program.
    add_test(NAME alarms.quick_searches_raise_no_false_alarm
             COMMAND Python3::Interpreter -B ${PROJECT_SOURCE_DIR}/bench/alarms/main.py --quick
                     --jobs 1 --program $<TARGET_FILE:partita_program>
                     --suites ${CMAKE_CURRENT_BINARY_DIR}/alarms)
    set_tests_properties(
        alarms.quick_searches_raise_no_false_alarm PROPERTIES LABELS bugs TIMEOUT 600)
    # Fails if a search neither finds a planted bug nor names the excuse that hid it.
    add_test(NAME misses.quick_searches_hide_no_bug
             COMMAND Python3::Interpreter -B ${PROJECT_SOURCE_DIR}/bench/misses/main.py --quick
                     --jobs 1 --program $<TARGET_FILE:partita_program>
                     --systems ${CMAKE_CURRENT_BINARY_DIR}/misses)
    set_tests_properties(misses.quick_searches_hide_no_bug PROPERTIES LABELS bugs TIMEOUT 600)
endif()

# libFuzzer programs over every parser of outside bytes: the preset `fuzz` builds them, and
# build/fuzz/bin/schedule_fuzzer -max_total_time=60 runs one.
option(PARTITA_FUZZERS "Build the libFuzzer programs (clang++ only)" OFF)
if(PARTITA_FUZZERS)
    add_custom_target(partita_fuzzers)
    file(GLOB fuzzers CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/*_fuzzer.cpp)
    foreach(source IN LISTS fuzzers)
        get_filename_component(target ${source} NAME_WE)
        add_executable(${target} EXCLUDE_FROM_ALL ${source})
        target_link_libraries(${target} PRIVATE partita::corpus partita::runtime partita::trials)
        target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR}/runtime/sockets/src)
        if(target STREQUAL requests_fuzzer)
            target_link_libraries(${target} PRIVATE partita::processes)
            target_include_directories(
                ${target} PRIVATE ${PROJECT_SOURCE_DIR}/sim/linux/src)
        endif()
        target_link_options(${target} PRIVATE -fsanitize=fuzzer)
        set_target_properties(
            ${target} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
        partita_set_build_options(${target})
        add_dependencies(partita_fuzzers ${target})
    endforeach()
endif()
