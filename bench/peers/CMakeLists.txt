# The peers of tools/bench sockets. Each does the same work without Partita and takes the same
# arguments (command.hpp). A peer whose package is missing is skipped and reported.
find_package(Threads REQUIRED)

partita_add_benchmark_program(floor_echo.cpp STRICT)
partita_add_benchmark_program(delay_link.cpp STRICT)

find_library(PARTITA_CAF_CORE caf_core)
find_library(PARTITA_CAF_IO caf_io)
if(PARTITA_CAF_CORE AND PARTITA_CAF_IO)
    partita_add_benchmark_program(
        caf_echo.cpp STRICT LINK ${PARTITA_CAF_IO} ${PARTITA_CAF_CORE} Threads::Threads)
else()
    message(STATUS "No CAF: its peer is left out")
endif()

find_program(PARTITA_ERLC erlc)
if(PARTITA_ERLC)
    foreach(module IN ITEMS dist_echo dist_ring)
        set(beam ${PROJECT_BINARY_DIR}/${module}.beam)
        add_custom_command(
            OUTPUT ${beam}
            COMMAND ${PARTITA_ERLC} -Werror -o ${PROJECT_BINARY_DIR}
                    ${CMAKE_CURRENT_SOURCE_DIR}/${module}.erl
            DEPENDS ${module}.erl VERBATIM)
        add_custom_target(${module} ALL DEPENDS ${beam})
    endforeach()
else()
    message(STATUS "No Erlang: its peer is left out")
endif()
