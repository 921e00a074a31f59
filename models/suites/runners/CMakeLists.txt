partita_add_library(
    test_runners INTERNAL COLD PRECOMPILED trials
    PUBLIC partita::suites partita::processes
    PRIVATE partita::images)

# The plug-in for pytest becomes a string of C++.
set(plugin ${CMAKE_CURRENT_SOURCE_DIR}/partita_pytest.py)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${plugin})
file(READ ${plugin} plugin_text)
file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/generated/pytest_plugin.inc
     CONTENT "R\"plugin(@plugin_text@)plugin\"\n" @ONLY)
target_include_directories(partita_test_runners PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated)
