# Runs the examples of the documentation against an installation of this build, and builds the site.
# Only in the release build.

add_test(NAME docs.every_page_is_in_the_index_and_no_link_is_dead
         COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/check_index.py
                 ${PROJECT_SOURCE_DIR})
set_tests_properties(docs.every_page_is_in_the_index_and_no_link_is_dead PROPERTIES LABELS docs)
add_test(NAME docs.every_excuse_has_a_rule_and_a_row_in_the_manual
         COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/check_excuse_table.py
                 ${PROJECT_SOURCE_DIR})
set_tests_properties(docs.every_excuse_has_a_rule_and_a_row_in_the_manual PROPERTIES LABELS docs)
add_test(NAME docs.references_match_the_program
         COMMAND ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/tools/references.py
                 $<TARGET_FILE:partita_program> --check)
set_tests_properties(docs.references_match_the_program PROPERTIES LABELS docs)

if(PROJECT_BINARY_DIR STREQUAL "${PROJECT_SOURCE_DIR}/build/release")
    add_test(NAME docs.the_first_run_fits_on_one_screen
             COMMAND bash ${CMAKE_CURRENT_SOURCE_DIR}/check_run.sh ${PROJECT_SOURCE_DIR})
    set_tests_properties(docs.the_first_run_fits_on_one_screen PROPERTIES LABELS docs)
endif()

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS guide_pages.txt)
file(STRINGS guide_pages.txt guide_pages)
foreach(page IN LISTS guide_pages)
    add_test(NAME docs.whole_output.${page}
             COMMAND bash ${CMAKE_CURRENT_SOURCE_DIR}/check_guide.sh ${Python3_EXECUTABLE}
                     $<TARGET_FILE:partita_program> ${PROJECT_SOURCE_DIR}/${page})
    set_tests_properties(docs.whole_output.${page}
                         PROPERTIES LABELS docs TIMEOUT 600 SKIP_RETURN_CODE 77)
endforeach()

if(PARTITA_INSTALL AND CMAKE_BUILD_TYPE STREQUAL "Release" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    add_test(
        NAME docs.tutorial_examples_match_their_output
        COMMAND
            bash ${CMAKE_CURRENT_SOURCE_DIR}/check_tutorial.sh ${Python3_EXECUTABLE}
            ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR} ${PROJECT_BINARY_DIR}-tutorial
            CXX=${CMAKE_CXX_COMPILER}
            "CMAKE_CXX_COMPILER_LAUNCHER=${CMAKE_CXX_COMPILER_LAUNCHER}")
    set_tests_properties(docs.tutorial_examples_match_their_output
                         PROPERTIES LABELS docs PROCESSORS 2 TIMEOUT 900)
    find_program(PARTITA_DOXYGEN doxygen)
    if(PARTITA_DOXYGEN AND EXISTS /usr/share/doxygen-awesome-css)
        add_test(NAME docs.make_a_site_without_warnings_or_dead_links
                 COMMAND ${PROJECT_SOURCE_DIR}/tools/docs ${PROJECT_BINARY_DIR}/docs)
        set_tests_properties(docs.make_a_site_without_warnings_or_dead_links
                             PROPERTIES LABELS docs PROCESSORS 2 TIMEOUT 300)
    else()
        partita_add_skipped_test(docs.make_a_site_without_warnings_or_dead_links
                                 "needs the packages of the group docs in tools/packages.txt")
    endif()
endif()

partita_start_long_tests_first()
