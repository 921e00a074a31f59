# A program that checks its own history with one library of an installed Partita. To use it, copy
# this folder and set CMAKE_PREFIX_PATH.
cmake_minimum_required(VERSION 3.25)
project(checker LANGUAGES CXX)

if(NOT TARGET partita::checkers)
    find_package(partita 0.1 CONFIG REQUIRED COMPONENTS checkers)
endif()

add_executable(checker main.cpp)
target_link_libraries(checker PRIVATE partita::checkers)
set_target_properties(checker PROPERTIES CXX_EXTENSIONS OFF)

enable_testing()
add_test(NAME checker.accepts_the_store COMMAND checker)
add_test(NAME checker.names_what_the_copy_got_wrong COMMAND checker copy)
set_tests_properties(
    checker.names_what_the_copy_got_wrong PROPERTIES PASS_REGULAR_EXPRESSION "can only be 3")
