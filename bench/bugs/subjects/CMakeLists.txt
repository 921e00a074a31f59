# The subjects that are actors, as one executable. This project stands alone, because the benchmark
# builds it against each installed Partita that it compares.
cmake_minimum_required(VERSION 3.25)
project(protocols LANGUAGES CXX)
find_package(partita CONFIG REQUIRED COMPONENTS main)

add_executable(protocols
    common/protocols.cpp multi-paxos/multi_paxos.cpp viewstamped/viewstamped.cpp zab/zab.cpp)
target_link_libraries(protocols PRIVATE partita::main)
