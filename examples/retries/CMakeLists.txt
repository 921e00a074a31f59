# A correct application whose commands retry and overlap. No search may raise an alarm.
cmake_minimum_required(VERSION 3.25)
project(retries LANGUAGES CXX)

if(NOT TARGET partita::main)
    find_package(partita 0.1 CONFIG REQUIRED COMPONENTS main)
endif()

add_executable(retries main.cpp)
target_link_libraries(retries PRIVATE partita::main)
set_target_properties(retries PROPERTIES CXX_EXTENSIONS OFF)

enable_testing()
add_test(NAME retries.holds COMMAND retries explore retries --seed 1 --trials 10000 --no-save)
