# The ways to add a test.

# The result of CTest must depend only on the commit. `tools/soak properties` draws other seeds.
set(partita_property_seed 1)

# partita_add_unit_tests(FOLDER [RECURSIVE] [RUNS_PROGRAM] LINK library... [INCLUDE folder...])
#
# Builds the sources of tests/FOLDER as the GoogleTest program partita_NAME_tests. NAME is the last
# part of FOLDER, and also the label and the prefix of its tests. They may include the private
# headers in FOLDER/src of the product.
#
#     RECURSIVE       also the *_test.cpp of its subfolders
#     RUNS_PROGRAM    the tests start `partita`
#     LINK            libraries of Partita, without their prefix
#     INCLUDE         further folders with private headers
function(partita_add_unit_tests folder)
    cmake_parse_arguments(PARSE_ARGV 1 arg "RECURSIVE;RUNS_PROGRAM" "" "LINK;INCLUDE")
    cmake_path(GET folder FILENAME name)
    if(arg_RECURSIVE)
        file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${folder}/*_test.cpp)
    else()
        file(GLOB sources CONFIGURE_DEPENDS ${folder}/*.cpp)
    endif()
    set(target partita_${name}_tests)
    add_executable(${target} ${sources})
    list(TRANSFORM arg_LINK PREPEND partita::)
    target_link_libraries(${target} PRIVATE ${arg_LINK} partita_test_paths GTest::gmock
                                            GTest::gtest_main rapidcheck_gtest)
    if(arg_RUNS_PROGRAM)
        add_dependencies(${target} partita_program)
    endif()
    list(APPEND arg_INCLUDE ${folder}/src)
    list(TRANSFORM arg_INCLUDE PREPEND ${PROJECT_SOURCE_DIR}/)
    target_include_directories(
        ${target} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR} support ${arg_INCLUDE})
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

# partita_add_script_test(NAME SCRIPT ARGUMENT...)
#
# Runs a script of Python's unittest with `partita` as its first argument, on one processor. Other
# tests use the rest, so a second job would only run trials ahead that the search then discards.
function(partita_add_script_test name script)
    cmake_path(ABSOLUTE_PATH script)
    add_test(NAME ${name}
             COMMAND Python3::Interpreter -B ${script} $<TARGET_FILE:partita_program> ${ARGN})
    set_tests_properties(
        ${name} PROPERTIES LABELS scripts TIMEOUT 600 SKIP_REGULAR_EXPRESSION "OK \\(skipped"
                           ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/support
                           ENVIRONMENT_MODIFICATION PARTITA_ONE_PROCESSOR=set:1)
endfunction()

# partita_add_script_tests(PATTERN...)
#
# Adds the test FOLDER.NAME.CLASS for each class of each script FOLDER/check_NAME.py that matches.
# The variable arguments_of_NAME has its further arguments. CTest reports the whole class as skipped
# if one case is, so a case that may be skipped has a class of its own.
function(partita_add_script_tests)
    file(GLOB scripts CONFIGURE_DEPENDS ${ARGN})
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${scripts})
    foreach(script IN LISTS scripts)
        string(REGEX MATCH "([^/]+)/check_([^/]+)\\.py$" match ${script})
        set(prefix ${CMAKE_MATCH_1}.${CMAKE_MATCH_2})
        set(arguments ${arguments_of_${CMAKE_MATCH_2}})
        file(STRINGS ${script} classes REGEX "^class [A-Za-z0-9]+\\(.*Case\\):$")
        list(TRANSFORM classes REPLACE "^class ([A-Za-z0-9]+).*" "\\1")
        list(FILTER classes EXCLUDE REGEX "Case$")
        foreach(class IN LISTS classes)
            partita_add_script_test(${prefix}.${class} ${script} ${arguments} ${class})
        endforeach()
    endforeach()
endfunction()

# The short form of a class that slow.txt lists as long.
function(partita_add_short_form folder name class case)
    cmake_path(GET folder FILENAME prefix)
    partita_add_script_test(${prefix}.${name}.${class}.short ${folder}/check_${name}.py
                            ${arguments_of_${name}} ${class}.test_${case})
endfunction()

# Orders the tests that this directory has added: first those of slow.txt, then the others. Those of
# GoogleTest are short, and keep the processors busy at the end.
function(partita_start_long_tests_first)
    file(STRINGS ${PROJECT_SOURCE_DIR}/tests/slow.txt patterns REGEX "^(long|ci) ")
    list(TRANSFORM patterns REPLACE "^[a-z]+ " "")
    list(JOIN patterns | slow)
    get_directory_property(names TESTS)
    foreach(name IN LISTS names)
        # CTest compares a cost with the seconds that other tests took in its previous run.
        set(seconds 3)
        if(name MATCHES ${slow})
            set(seconds 30)
        endif()
        set_tests_properties(${name} PROPERTIES COST ${seconds})
    endforeach()
endfunction()

# A test that cannot run here still appears in the results, as skipped.
function(partita_add_skipped_test name reason)
    add_test(NAME ${name} COMMAND ${CMAKE_COMMAND} -E echo "skipped: ${reason}")
    set_tests_properties(${name} PROPERTIES SKIP_REGULAR_EXPRESSION "^skipped: ")
endfunction()
