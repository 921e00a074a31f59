set(results ${CMAKE_CURRENT_BINARY_DIR}/results)

set(quick_bugs ${PROJECT_SOURCE_DIR}/bench/bugs/main.py --quick --jobs 1
               --program $<TARGET_FILE:partita_program> --results ${results}/bugs)

# Builds these subjects, searches them, and stores the results. Fails after an alarm.
function(partita_add_quick_searches name subjects)
    add_test(NAME bugs.quick_searches.${name}
             COMMAND Python3::Interpreter -B ${quick_bugs} --only "^(${subjects})/")
    set_tests_properties(
        bugs.quick_searches.${name}
        PROPERTIES LABELS bugs TIMEOUT 1200 FIXTURES_REQUIRED no_results FIXTURES_SETUP searches)
endfunction()

partita_add_quick_searches(raft etcd-raft)
partita_add_quick_searches(stores "leveldb|pysyncobj")
partita_add_quick_searches(actors "multi-paxos|viewstamped|zab")
partita_add_quick_searches(races "threads|goroutines")
# Counts those results, and fails if the search has become clearly worse.
add_test(NAME bugs.most_quick_searches_find_their_bug COMMAND Python3::Interpreter -B ${quick_bugs})
set_tests_properties(bugs.most_quick_searches_find_their_bug
                     PROPERTIES LABELS bugs TIMEOUT 600 FIXTURES_REQUIRED searches)
# Fails if a short search blames a correct program.
add_test(NAME alarms.quick_searches_raise_only_known_alarms
         COMMAND Python3::Interpreter -B ${PROJECT_SOURCE_DIR}/bench/alarms/main.py --quick
                 --jobs 1 --program $<TARGET_FILE:partita_program>
                 --suites ${CMAKE_CURRENT_BINARY_DIR}/alarms --results ${results}/alarms)
set_tests_properties(
    alarms.quick_searches_raise_only_known_alarms PROPERTIES LABELS bugs TIMEOUT 600)
# Fails if a search neither finds a planted bug nor names the excuse that hid it.
add_test(NAME misses.quick_searches_hide_no_bug
         COMMAND Python3::Interpreter -B ${PROJECT_SOURCE_DIR}/bench/misses/main.py --quick
                 --jobs 1 --program $<TARGET_FILE:partita_program>
                 --systems ${CMAKE_CURRENT_BINARY_DIR}/misses)
set_tests_properties(misses.quick_searches_hide_no_bug PROPERTIES LABELS bugs TIMEOUT 600)

# A benchmark resumes from its stored results, but a test must always run.
add_test(NAME bench.earlier_results_are_removed COMMAND ${CMAKE_COMMAND} -E rm -rf ${results})
set_tests_properties(bench.earlier_results_are_removed PROPERTIES FIXTURES_SETUP no_results)
set_tests_properties(alarms.quick_searches_raise_only_known_alarms
                     PROPERTIES FIXTURES_REQUIRED no_results)

partita_add_script_tests(check_*.py)

partita_start_long_tests_first()
