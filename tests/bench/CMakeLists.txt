set(results ${CMAKE_CURRENT_BINARY_DIR}/results)

set(quick_bugs ${PROJECT_SOURCE_DIR}/bench/bugs/main.py --quick --jobs 1
               --program $<TARGET_FILE:partita_program> --results ${results}/bugs)

# Builds these subjects and searches them. Fails after an alarm, or if the search has become clearly
# worse.
function(partita_add_quick_searches name subjects)
    add_test(NAME bugs.quick_searches.${name}
             COMMAND Python3::Interpreter -B ${quick_bugs} --only "^(${subjects})/")
    set_tests_properties(bugs.quick_searches.${name}
                         PROPERTIES LABELS bugs TIMEOUT 1200 FIXTURES_REQUIRED no_results)
endfunction()

partita_add_quick_searches(actors_and_races "multi-paxos|viewstamped|zab|threads|goroutines")
partita_add_quick_searches(mutants "etcd-raft|leveldb|pysyncobj")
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
