# The guest kernel, cluster files and `partita doctor`, through the command line.
find_package(Python3 3.11 REQUIRED COMPONENTS Interpreter)

# Not a target of this build: it must not have sanitizers, and it also tests static executables.
add_custom_command(
    OUTPUT random_calls DEPENDS programs/random_calls.cpp VERBATIM
    COMMAND ${CMAKE_CXX_COMPILER} -std=c++20 -static
            ${CMAKE_CURRENT_SOURCE_DIR}/programs/random_calls.cpp -o random_calls)
add_custom_target(partita_process_programs ALL DEPENDS random_calls)

foreach(group Kernel Isolation Network Disk Input Servers Fuzzing)
    add_test(NAME processes.${group}
             COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/check_processes.py
                     $<TARGET_FILE:partita_program> ${CMAKE_CURRENT_BINARY_DIR}/random_calls
                     ${group})
    set_tests_properties(processes.${group} PROPERTIES LABELS processes TIMEOUT 600
                                                       SKIP_REGULAR_EXPRESSION "OK \\(skipped")
endforeach()

add_subdirectory(calls)
