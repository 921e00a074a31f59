set(check_style ${CMAKE_CURRENT_SOURCE_DIR}/check_style.py)
add_test(NAME style.holds_in_the_whole_tree
         COMMAND Python3::Interpreter ${check_style} ${PROJECT_SOURCE_DIR})
add_test(NAME style.rules_find_what_they_ban COMMAND Python3::Interpreter ${check_style} --self)
set_tests_properties(style.holds_in_the_whole_tree style.rules_find_what_they_ban
                     PROPERTIES LABELS style)
add_test(NAME style.folders_are_layers_and_build_their_own_sources
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/check_folders.py
                 ${PROJECT_BINARY_DIR})
add_test(NAME style.each_class_of_a_script_is_a_test
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/check_classes.py
                 ${PROJECT_BINARY_DIR})
add_test(NAME style.lint_finds_planted_mistakes
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/check_tidy.py)
add_test(NAME style.lint_finds_sources_that_need_their_neighbours
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/check_compile_alone.py)
set_tests_properties(style.lint_finds_planted_mistakes
                     style.lint_finds_sources_that_need_their_neighbours
                     PROPERTIES LABELS style SKIP_REGULAR_EXPRESSION "OK \\(skipped")
partita_add_script_tests(check_skips.py)

partita_start_long_tests_first()
