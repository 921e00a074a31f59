cmake_minimum_required(VERSION 3.25)
project(starter LANGUAGES CXX)

# Uses an installed Partita, or compiles it from the repository -DPARTITA_GIT_URL=...
if(PARTITA_GIT_URL)
    set(PARTITA_GIT_TAG main CACHE STRING "The commit of Partita to use")
    include(FetchContent)
    FetchContent_Declare(partita GIT_REPOSITORY ${PARTITA_GIT_URL} GIT_TAG ${PARTITA_GIT_TAG})
    FetchContent_MakeAvailable(partita)
elseif(NOT TARGET partita::main)
    find_package(partita 0.1 CONFIG REQUIRED COMPONENTS main)
endif()

add_executable(starter main.cpp)
target_link_libraries(starter PRIVATE partita::main)
target_compile_options(starter PRIVATE -UNDEBUG)  # a failed assert is a violation

enable_testing()
add_test(NAME explore COMMAND starter explore starter --seed 1 --trials 10000 --no-save)
partita_add_regression(NAME regressions TARGET starter CORPUS regressions)
