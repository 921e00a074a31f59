# bench/SUITE_bench.cpp becomes the Google Benchmark program SUITE_bench at the top of the build
# directory. bench/SUITE_peer_NAME.cpp does the same work on the simulator NAME, without Partita.
find_package(benchmark CONFIG REQUIRED)

function(partita_add_benchmark_program source)
    cmake_parse_arguments(PARSE_ARGV 1 arg "STRICT" "" "LINK")
    get_filename_component(target ${source} NAME_WE)
    add_executable(${target} ${source})
    target_link_libraries(${target} PRIVATE ${arg_LINK})
    target_include_directories(${target} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
    set_target_properties(${target} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
    if(arg_STRICT)
        partita_set_build_options(${target} STRICT)
    else()
        partita_set_build_options(${target})
    endif()
endfunction()

file(GLOB suites CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_bench.cpp)
foreach(source IN LISTS suites)
    partita_add_benchmark_program(${source} LINK partita::cli partita::workers
                                            benchmark::benchmark_main)
endforeach()
target_link_libraries(storage_bench PRIVATE SQLite::SQLite3)

file(COPY echo DESTINATION .)
target_link_libraries(processes_bench PRIVATE partita::processes)
target_compile_definitions(
    processes_bench PRIVATE PARTITA_ECHO_DIRECTORY="${CMAKE_CURRENT_BINARY_DIR}/echo")
add_executable(null_calls echo/null_calls.cpp)
set_target_properties(null_calls PROPERTIES RUNTIME_OUTPUT_DIRECTORY echo)
add_dependencies(processes_bench null_calls)
find_program(PARTITA_GO go)
if(PARTITA_GO)
    add_custom_command(
        TARGET processes_bench POST_BUILD COMMAND ${PARTITA_GO} build -o echo/echo echo/echo.go)
endif()

# The programs of tools/bench sockets.
file(GLOB programs CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/sockets/*.cpp)
foreach(source IN LISTS programs)
    partita_add_benchmark_program(${source} STRICT LINK partita::runtime)
endforeach()

# The programs of tools/bench growth.
partita_add_benchmark_program(growth/jobs/structure_growth.cpp STRICT LINK partita::applications)
partita_add_benchmark_program(growth/overlay_growth.cpp STRICT LINK partita::studies)

# tools/bench bugs builds its subjects itself. These targets give tools/lint their flags.
file(GLOB sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} bugs/subjects/*/*.cpp)
foreach(source IN LISTS sources)
    string(MAKE_C_IDENTIFIER ${source} target)
    add_library(${target} OBJECT EXCLUDE_FROM_ALL ${source})
    target_include_directories(${target} PRIVATE bugs/subjects/common)
    target_link_libraries(${target} PRIVATE partita::main)
endforeach()

if(PARTITA_BENCHMARK_PEERS)
    find_library(PARTITA_SIMGRID simgrid REQUIRED)
    file(GLOB peers CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_peer_simgrid.cpp)
    foreach(source IN LISTS peers)
        partita_add_benchmark_program(
            ${source} LINK ${PARTITA_SIMGRID} benchmark::benchmark_main)
    endforeach()
    add_subdirectory(peers)
endif()
