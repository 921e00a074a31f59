partita_add_library(
    test_runners INTERNAL COLD PRECOMPILED trials
    PUBLIC partita::test_lists partita::processes
    PRIVATE partita::images)

# The plug-ins become rows of a table in C++.
file(GLOB plugins CONFIGURE_DEPENDS plugins/partita_* plugins/Partita*)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${plugins})
set(rows "")
foreach(plugin IN LISTS plugins)
    file(READ ${plugin} text)
    cmake_path(GET plugin FILENAME name)
    string(APPEND rows "{\"${name}\", R\"plugin(${text})plugin\"},\n")
endforeach()
file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/generated/plugins.inc CONTENT "@rows@" @ONLY)
target_include_directories(partita_test_runners PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated)
