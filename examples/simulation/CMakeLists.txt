# A program that only simulates, and so links neither OpenSSL nor zstd.
cmake_minimum_required(VERSION 3.25)
project(simulation LANGUAGES CXX)

if(NOT TARGET partita::simulation)
    find_package(partita 0.1 CONFIG REQUIRED COMPONENTS simulation)
endif()

add_executable(simulation main.cpp)
target_link_libraries(simulation PRIVATE partita::simulation)
set_target_properties(simulation PROPERTIES CXX_EXTENSIONS OFF)

enable_testing()
add_test(NAME simulation.loses_the_second_message COMMAND simulation)
set_tests_properties(
    simulation.loses_the_second_message PROPERTIES PASS_REGULAR_EXPRESSION "^pong\ntimeout\n$")
