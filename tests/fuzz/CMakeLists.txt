# libFuzzer programs over every parser of outside bytes: the preset `fuzz` builds them, and
# build/fuzz/bin/schedule_fuzzer -max_total_time=60 runs one.
option(PARTITA_FUZZERS "Build the libFuzzer programs (clang++ only)" OFF)
if(PARTITA_FUZZERS)
    add_custom_target(partita_fuzzers)
    file(GLOB fuzzers CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_fuzzer.cpp)
    foreach(source IN LISTS fuzzers)
        get_filename_component(target ${source} NAME_WE)
        add_executable(${target} EXCLUDE_FROM_ALL ${source})
        target_link_libraries(${target} PRIVATE partita::corpus partita::runtime partita::trials)
        target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR}/runtime/sockets/src)
        if(target STREQUAL requests_fuzzer)
            target_link_libraries(${target} PRIVATE partita::processes)
            target_include_directories(
                ${target} PRIVATE ${PROJECT_SOURCE_DIR}/sim/linux/src)
        endif()
        target_link_options(${target} PRIVATE -fsanitize=fuzzer)
        set_target_properties(
            ${target} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
        partita_set_build_options(${target})
        add_dependencies(partita_fuzzers ${target})
    endforeach()
endif()
