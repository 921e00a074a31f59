cmake_minimum_required(VERSION 3.25)
project(talk LANGUAGES CXX)

if(NOT TARGET partita::main)
    find_package(partita 0.1 CONFIG REQUIRED COMPONENTS main)
endif()

add_executable(talk main.cpp)
target_link_libraries(talk PRIVATE partita::main)
set_target_properties(talk PROPERTIES CXX_EXTENSIONS OFF)
