# The guest kernel, cluster files and `partita doctor`, through the command line.
find_package(Python3 3.11 REQUIRED COMPONENTS Interpreter)

# Not a target of this build: it must not have sanitizers, and it also tests static executables.
add_custom_command(
    OUTPUT random_calls DEPENDS programs/random_calls.cpp VERBATIM
    COMMAND ${CMAKE_CXX_COMPILER} -std=c++20 -static
            ${CMAKE_CURRENT_SOURCE_DIR}/programs/random_calls.cpp -o random_calls)
add_custom_command(
    OUTPUT edited_store DEPENDS programs/edited_store.cpp VERBATIM
    COMMAND ${CMAKE_CXX_COMPILER} -std=c++20 -static-libstdc++ -static-libgcc
            ${CMAKE_CURRENT_SOURCE_DIR}/programs/edited_store.cpp -o edited_store)
add_custom_command(
    OUTPUT small_stores DEPENDS programs/small_stores.cpp VERBATIM
    COMMAND ${CMAKE_CXX_COMPILER} -std=c++20 -g -static-libstdc++ -static-libgcc
            ${CMAKE_CURRENT_SOURCE_DIR}/programs/small_stores.cpp -o small_stores)
foreach(name chain promised_store takeover)
    add_custom_command(
        OUTPUT ${name} DEPENDS programs/${name}.cpp VERBATIM
        COMMAND ${CMAKE_CXX_COMPILER} -std=c++20 -O1 -static
                ${CMAKE_CURRENT_SOURCE_DIR}/programs/${name}.cpp -o ${name})
endforeach()
add_custom_command(
    OUTPUT async_log DEPENDS programs/async_log.cpp calls/ring_support.hpp VERBATIM
    COMMAND ${CMAKE_CXX_COMPILER} -std=c++20 -g -static
            ${CMAKE_CURRENT_SOURCE_DIR}/programs/async_log.cpp -o async_log)
add_custom_target(
    partita_process_programs ALL
    DEPENDS async_log chain edited_store promised_store random_calls small_stores takeover)

# Adds a test for each class of check_NAME.py that has test cases. CTest reports the whole
# class as skipped if one case is, so a case that may be skipped has a class of its own.
function(partita_add_process_tests name)
    set(script ${CMAKE_CURRENT_SOURCE_DIR}/check_${name}.py)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${script})
    file(STRINGS ${script} classes REGEX "^class [A-Za-z0-9]+\\(.*Case\\):$")
    list(TRANSFORM classes REPLACE "^class ([A-Za-z0-9]+).*" "\\1")
    list(FILTER classes EXCLUDE REGEX "Case$")
    foreach(class IN LISTS classes)
        add_test(NAME processes.${name}.${class}
                 COMMAND Python3::Interpreter -B ${script} $<TARGET_FILE:partita_program> ${ARGN}
                         ${class})
        set_tests_properties(
            processes.${name}.${class}
            PROPERTIES LABELS processes TIMEOUT 600 SKIP_REGULAR_EXPRESSION "OK \\(skipped")
    endforeach()
endfunction()

partita_add_process_tests(processes ${CMAKE_CURRENT_BINARY_DIR}/random_calls)
partita_add_process_tests(replies)
partita_add_process_tests(end_to_end)
partita_add_process_tests(followed)
partita_add_process_tests(steps)
partita_add_process_tests(operations)
partita_add_process_tests(reviews)
partita_add_process_tests(promises ${CMAKE_CURRENT_BINARY_DIR}/promised_store)
partita_add_process_tests(operator)
partita_add_process_tests(sharing)
partita_add_process_tests(depth ${CMAKE_CURRENT_BINARY_DIR})
partita_add_process_tests(clues)
partita_add_process_tests(excuses)
partita_add_process_tests(edits ${CMAKE_CURRENT_BINARY_DIR}/edited_store)
partita_add_process_tests(bytes ${CMAKE_CURRENT_BINARY_DIR}/small_stores)
partita_add_process_tests(system_files)
partita_add_process_tests(async_io ${CMAKE_CURRENT_BINARY_DIR}/async_log)
# One application of actors, with its bug (0) and with the fix (1).
foreach(is_fixed 0 1)
    add_executable(partita_tickets_${is_fixed} ../support/tickets_program.cpp)
    target_compile_definitions(partita_tickets_${is_fixed} PRIVATE PARTITA_TEST_FIXED=${is_fixed})
    target_link_libraries(partita_tickets_${is_fixed} PRIVATE partita::main)
    partita_set_build_options(partita_tickets_${is_fixed})
endforeach()
partita_add_process_tests(
    entrances $<TARGET_FILE:partita_tickets_0> $<TARGET_FILE:partita_tickets_1>)
foreach(name assertions certificates cluster debugger disks failures faults inputs network recovery
             regressions sanitizers searches services sockets tested threads tree)
    partita_add_process_tests(${name})
endforeach()
foreach(name compose containers deployments host images lifecycle podman secrets volumes)
    partita_add_process_tests(${name})
endforeach()
partita_add_process_tests(pull_request)
partita_add_process_tests(base $<TARGET_FILE:partita_tickets_0> $<TARGET_FILE:partita_tickets_1>)
partita_add_process_tests(coverage)
partita_add_process_tests(crash_points)
partita_add_process_tests(crash_states)
partita_add_process_tests(crash_test)
partita_add_process_tests(cut_writes)
partita_add_process_tests(delays)
partita_add_process_tests(inventory)
partita_add_process_tests(loops)
partita_add_process_tests(wrapper)
partita_add_process_tests(doubts)
partita_add_process_tests(drawn)
partita_add_process_tests(inner_faults)
partita_add_process_tests(output)
partita_add_process_tests(suites)
partita_add_process_tests(runners)
partita_add_process_tests(whole_commands)
partita_add_process_tests(runtimes)

# The short form of a class that tests/slow.txt lists as long.
function(partita_add_short_form name class case)
    add_test(NAME processes.${name}.${class}.short
             COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/check_${name}.py
                     $<TARGET_FILE:partita_program> ${ARGN} ${class}.test_${case})
    set_tests_properties(
        processes.${name}.${class}.short
        PROPERTIES LABELS processes TIMEOUT 600 SKIP_REGULAR_EXPRESSION "OK \\(skipped")
endfunction()

partita_add_short_form(searches Defaults a_missing_sync_is_found_in_few_trials)
partita_add_short_form(searches SharedPrefixes
                       a_search_does_not_depend_on_what_its_workers_have_run)
partita_add_short_form(searches SeveralBugs failures_are_grouped_by_cause)
partita_add_short_form(threads Searches a_race_in_python_is_found)
partita_add_short_form(faults Searches a_crash_between_two_writes_needs_no_power_loss)
partita_add_short_form(depth KilledShards finished_units_are_not_lost ${CMAKE_CURRENT_BINARY_DIR})

add_subdirectory(calls)
