# Stored schedules and counterexamples: how they are made, read and run again.
partita_add_library(
    replaying INTERNAL COLD PRECOMPILED trials PUBLIC partita::wording partita::corpus)

# Every build looks up the commit. A new one compiles only this file again.
set(version_source ${CMAKE_CURRENT_BINARY_DIR}/version.cpp)
add_custom_target(
    partita_version BYPRODUCTS ${version_source} VERBATIM
    COMMAND ${CMAKE_COMMAND} -Dsource=${PROJECT_SOURCE_DIR} -Dversion=${PROJECT_VERSION}
            -Doutput=${version_source} -P ${PROJECT_SOURCE_DIR}/cmake/PartitaVersion.cmake)
target_sources(partita_replaying PRIVATE ${version_source})
set_source_files_properties(
    ${version_source} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
