# Tests the HTML pages in Chromium. Skipped without the packages of the group `page`
# (tools/packages.txt).
if(TARGET partita_program)
    add_test(NAME page.shows_an_overlay_in_chromium
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/check_page.py
                     $<TARGET_FILE:partita_program>)
    add_test(NAME page.explains_counterexamples_in_chromium
             COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/check_why.py
                     $<TARGET_FILE:partita_program>)
    set_tests_properties(page.shows_an_overlay_in_chromium page.explains_counterexamples_in_chromium
                         PROPERTIES LABELS page SKIP_RETURN_CODE 77 TIMEOUT 300)
endif()

partita_start_long_tests_first()
