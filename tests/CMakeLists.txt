# The folders here follow those of the product. compatibility, fuzz, scenarios and support serve
# several of them.
find_package(GTest 1.12 CONFIG REQUIRED)
set(Python3_ROOT_DIR /usr CACHE PATH "The Python that has the modules of tools/packages.txt")
find_package(Python3 3.11 REQUIRED COMPONENTS Interpreter)
include(GoogleTest)
include(functions.cmake)

# Each test file has a namespace of its own, so that unity builds can combine them.
set(CMAKE_UNITY_BUILD_BATCH_SIZE 16)

# Tests need little optimisation. g++ compiles them fastest with -Og, which clang treats as -O1.
set(PARTITA_TEST_OPTIMIZATION -Og CACHE STRING "For the tests in a release build")
string(REGEX REPLACE "-O[12]" "${PARTITA_TEST_OPTIMIZATION}" CMAKE_CXX_FLAGS_RELEASE
                     "${CMAKE_CXX_FLAGS_RELEASE}")
# Lines for stack traces are enough here: the names of all locals take a quarter of the time.
string(REPLACE "-g " "-g1 " CMAKE_CXX_FLAGS_DEBUG "${CMAKE_CXX_FLAGS_DEBUG}")

set(CMAKE_CXX_CLANG_TIDY "")  # GoogleTest's macros drown the findings

add_subdirectory(support)

set(commands cli cluster nodes options workers recordings)
partita_add_unit_tests(text LINK text)
partita_add_unit_tests(schedules LINK schedules)
partita_add_unit_tests(corpus LINK corpus)
partita_add_unit_tests(runtime LINK runtime)
partita_add_unit_tests(runtime/discovery LINK discovery)
partita_add_unit_tests(runtime/parity RUNS_PROGRAM LINK ${commands})
partita_add_unit_tests(runtime/sockets LINK sockets)
partita_add_unit_tests(runtime/sqlite LINK sqlite applications)
partita_add_unit_tests(sim LINK sim)
partita_add_unit_tests(sim/linux LINK processes process_cluster)
partita_add_unit_tests(faults LINK faults)
partita_add_unit_tests(faults/closure LINK trials)
partita_add_unit_tests(models/applications LINK applications)
partita_add_unit_tests(models/checkers LINK checkers)
partita_add_unit_tests(models/studies LINK studies)
partita_add_unit_tests(models/trials LINK applications)
partita_add_unit_tests(engine RECURSIVE LINK suites editing process_cluster
                       INCLUDE engine/drawing/src engine/shrinking/src)
partita_add_unit_tests(entrances RECURSIVE LINK suites test_runners process_cluster workloads
                       INCLUDE entrances/cluster/src sim/linux/src)
partita_add_unit_tests(cli RUNS_PROGRAM LINK ${commands})
partita_add_unit_tests(cli/campaign LINK campaign)

target_link_libraries(partita_applications_tests PRIVATE $<TARGET_NAME_IF_EXISTS:partita::libraft>)
target_link_libraries(partita_sockets_tests PRIVATE OpenSSL::SSL)
target_link_libraries(partita_sqlite_tests PRIVATE SQLite::SQLite3)
add_dependencies(partita_cli_tests partita_leaky partita_versioned)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # Version 12 sees an overrun in joined paths that is none (GCC bug 105651).
    set_source_files_properties(
        models/applications/scenarios_test.cpp
        PROPERTIES COMPILE_OPTIONS "-Wno-array-bounds;-Wno-restrict;-Wno-stringop-overflow")
endif()

set(programs ${CMAKE_CURRENT_BINARY_DIR}/support)
set(arguments_of_async_io ${programs}/async_log)
set(arguments_of_base ${programs}/partita_tickets_0 ${programs}/partita_tickets_1)
set(arguments_of_bytes ${programs}/small_stores)
set(arguments_of_depth ${programs})
set(arguments_of_edits ${programs}/edited_store)
set(arguments_of_entrances ${arguments_of_base})
set(arguments_of_maelstrom ${programs}/gossip)
set(arguments_of_processes ${programs}/random_calls)
set(arguments_of_promises ${programs}/promised_store)
partita_add_script_tests(
    sim/linux/check_*.py faults/check_*.py engine/*/check_*.py entrances/check_*.py
    entrances/*/check_*.py cli/check_*.py)

partita_add_short_form(engine/drawing searches Defaults a_missing_sync_is_found)
partita_add_short_form(engine/drawing searches SharedPrefixes
                       a_search_does_not_depend_on_what_its_workers_have_run)
partita_add_short_form(engine/drawing searches SeveralBugs failures_are_grouped_by_cause)
partita_add_short_form(engine/drawing threads Searches a_stripped_static_program_has_places)
partita_add_short_form(engine/drawing depth KilledShards finished_units_are_not_lost)
partita_add_short_form(engine/drawing depth ContinuedCampaigns
                       shards_divide_the_points_and_merge_what_they_have_learned)
partita_add_short_form(engine/drawing drawn PlantedBugs a_register_that_does_not_save_a_swap)
partita_add_short_form(engine/drawing inventory Bugs a_second_fault_interrupts_the_recovery)
partita_add_short_form(engine/drawing inventory Denominators
                       a_short_search_names_what_it_has_not_reached)
partita_add_short_form(engine/drawing inventory FirstStart
                       a_failure_is_listed_with_its_replay)
partita_add_short_form(entrances entrances Clusters cluster_file)
partita_add_short_form(entrances entrances Services compose)
partita_add_short_form(entrances/cluster end_to_end LongSuites
                       a_call_has_its_faults_with_only_its_own_test)
partita_add_short_form(entrances/cluster livelocks Livelocks a_search_finds_it)
partita_add_short_form(sim/linux async_io PlantedBug a_crash_test_finds_it)
partita_add_short_form(sim/linux loops Computations
                       a_pause_in_a_finite_loop_does_not_decide_the_verdict)
partita_add_short_form(entrances/crash_test crash_test Stores lmdb_holds)
partita_add_short_form(entrances/suites suites Pytest faults_begin_after_the_fixtures)
partita_add_short_form(faults faults Searches a_crash_between_two_writes_needs_no_power_loss)

# These need jobs that really run together. The examples of the manual have all processors too.
set_tests_properties(
    drawing.actor_searches.Inventory drawing.depth.Jobs drawing.inventory.Denominators
    drawing.searches.SharedPrefixes drawing.searches.SharedPrefixes.short
    replaying.regressions.OtherFailures searching.coverage.SameTrials crash_test.crash_test.Results
    linux.sharing.SharedSetup PROPERTIES ENVIRONMENT_MODIFICATION "")

add_subdirectory(runtime/mistakes)
add_subdirectory(runtime/traffic)
add_subdirectory(sim/ext4)
add_subdirectory(sim/linux/calls)
add_subdirectory(cli/page)
add_subdirectory(bench)
add_subdirectory(compatibility)
add_subdirectory(deploy)
add_subdirectory(deploy/packaging)
add_subdirectory(docs)
add_subdirectory(fuzz)
add_subdirectory(tools)

partita_start_long_tests_first()
