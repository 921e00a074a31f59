# `partita maelstrom` with nodes in four languages.
find_package(Python3 3.11 REQUIRED COMPONENTS Interpreter)

# Not a target of this build: a node must not have its sanitizers.
add_custom_command(
    OUTPUT gossip DEPENDS nodes/gossip.cpp VERBATIM
    COMMAND ${CMAKE_CXX_COMPILER} -std=c++20 ${CMAKE_CURRENT_SOURCE_DIR}/nodes/gossip.cpp -o gossip)
add_custom_target(partita_maelstrom_nodes ALL DEPENDS gossip)

foreach(group Workloads Findings Faults Fidelity Options)
    add_test(NAME maelstrom.${group}
             COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/check_command.py
                     $<TARGET_FILE:partita_program> ${CMAKE_CURRENT_BINARY_DIR}/gossip ${group})
    set_tests_properties(
        maelstrom.${group}
        PROPERTIES LABELS maelstrom TIMEOUT 600 SKIP_REGULAR_EXPRESSION "OK \\(skipped")
endforeach()
