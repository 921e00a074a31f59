# An exhaustive search without the command line. tools/run builds it first, because it needs only a
# fifth of Partita.
cmake_minimum_required(VERSION 3.25)
project(two_phase_commit LANGUAGES CXX)

if(NOT TARGET partita::commit)
    find_package(partita 0.1 CONFIG REQUIRED COMPONENTS commit)
endif()

add_executable(two_phase_commit main.cpp)
target_link_libraries(two_phase_commit PRIVATE partita::commit)
set_target_properties(two_phase_commit PROPERTIES CXX_EXTENSIONS OFF)

enable_testing()
add_test(NAME two_phase_commit.finds_a_lost_commit COMMAND two_phase_commit)
set_tests_properties(
    two_phase_commit.finds_a_lost_commit
    PROPERTIES PASS_REGULAR_EXPRESSION "729 executions.* 19 .*omit n1 -> n2 commit")
