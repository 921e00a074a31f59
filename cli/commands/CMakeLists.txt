partita_add_library(
    commands INTERNAL COLD PRECOMPILED trials
    PUBLIC partita::command_line
    PRIVATE partita::campaign partita::cluster partita::monitoring partita::nodes partita::why)

# What `partita new` writes.
function(partita_embed_project variable directory)
    set(entries "")
    foreach(file IN LISTS ARGN)
        set(path ${PROJECT_SOURCE_DIR}/examples/${directory}/${file})
        set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${path})
        file(READ ${path} text)
        string(APPEND entries "{\"${file}\", R\"~~~(${text})~~~\"},\n")
    endforeach()
    set(${variable} "${entries}" PARENT_SCOPE)
endfunction()
set(usual README.md .gitignore .github/workflows/ci.yml)
partita_embed_project(starter_files starter CMakeLists.txt main.cpp ${usual})
partita_embed_project(service_files service test.cluster assertions.py client.py payments.py
                      test_faults.py ${usual})
partita_embed_project(workload_files workload test.cluster adapter.py ${usual})
partita_embed_project(crash_test_files crash-test test.sh save.py check.py ${usual})
partita_embed_project(compose_files compose compose.partita.yaml)
configure_file(starter_files.hpp.in generated/starter_files.hpp @ONLY)
target_include_directories(partita_commands PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated)
