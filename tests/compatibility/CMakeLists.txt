partita_add_script_tests(check_releases.py)

# Compiled as a user's project is, without the options of our own code.
add_executable(partita_first_consumer releases/0.1/consumer.cpp implied_lists.cpp)
target_link_libraries(partita_first_consumer PRIVATE partita::cli)
set_target_properties(partita_first_consumer PROPERTIES UNITY_BUILD OFF)
add_test(NAME compatibility.a_program_of_the_first_release_runs
         COMMAND partita_first_consumer list)

# Each target and header that a release has installed.
get_property(components GLOBAL PROPERTY PARTITA_COMPONENTS)
get_property(header_folders GLOBAL PROPERTY PARTITA_HEADER_FOLDERS)
add_test(NAME compatibility.released_targets_and_headers_are_installed
         COMMAND ${CMAKE_COMMAND} "-Dcomponents=${components}" "-Dfolders=${header_folders}"
                 -P ${CMAKE_CURRENT_SOURCE_DIR}/check_names.cmake)

partita_start_long_tests_first()
