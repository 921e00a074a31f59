partita_add_library(
    commands INTERNAL COLD PRECOMPILED trials
    PUBLIC partita::searches
    PRIVATE partita::campaign partita::cluster partita::nodes partita::why
    PRIVATE_HEADERS CLI11::CLI11)

# What `partita new` writes.
set(starter_files "")
foreach(file IN ITEMS CMakeLists.txt README.md main.cpp .gitignore .github/workflows/ci.yml)
    set(path ${PROJECT_SOURCE_DIR}/examples/starter/${file})
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${path})
    file(READ ${path} text)
    string(APPEND starter_files "{\"${file}\", R\"~~~(${text})~~~\"},\n")
endforeach()
configure_file(starter_files.hpp.in generated/starter_files.hpp @ONLY)
target_include_directories(partita_commands PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated)
