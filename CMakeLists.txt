cmake_minimum_required(VERSION 3.25)

# Before project(), so that CMake's own -O3 never gets in: trials are bound by memory, not by
# arithmetic, and -O2 keeps the build short. PARTITA_ASSERT stays on regardless of NDEBUG.
if(CMAKE_CURRENT_SOURCE_DIR STREQUAL CMAKE_SOURCE_DIR)
    set(CMAKE_CXX_FLAGS_RELEASE "-O2 -DNDEBUG" CACHE STRING "Flags of a release build")
    set(CMAKE_CXX_FLAGS_DEBUG "-Og -g -fno-omit-frame-pointer -D_GLIBCXX_ASSERTIONS"
        CACHE STRING "Flags of a debug build: searches must stay quick enough to test")
    set(CMAKE_BUILD_TYPE Release CACHE STRING "Debug or Release")
endif()

project(partita VERSION 0.7.0 LANGUAGES CXX
        DESCRIPTION "Deterministic simulation and fault-injection testbed for distributed actors")

# A build directory of release 0.4 or earlier has stored the defaults of that release.
if(DEFINED CACHE{PARTITA_COLD_OPTIMIZATION} AND NOT DEFINED CACHE{PARTITA_WARM_OPTIMIZATION}
   AND DEFINED CACHE{PARTITA_PRECOMPILE})
    foreach(name PARTITA_WERROR PARTITA_PRECOMPILE PARTITA_COLD_OPTIMIZATION)
        unset(${name} CACHE)
    endforeach()
endif()

option(PARTITA_TESTS "Build the tests" ${PROJECT_IS_TOP_LEVEL})
option(PARTITA_EXAMPLES "Build the examples" ${PROJECT_IS_TOP_LEVEL})
option(PARTITA_INSTALL "Make the install rules and the CMake package" ${PROJECT_IS_TOP_LEVEL})
# Each compiler has other warnings, so they are on only where CI has shown that there are none.
set(partita_toolchain ${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}
                      ${CMAKE_CXX_LIBRARY_ARCHITECTURE} ${CMAKE_CXX_FLAGS})
set(partita_is_as_in_ci OFF)
if(PARTITA_WARNINGS_AS_IN_CI AND partita_toolchain STREQUAL "GNU;12.2.0;x86_64-linux-gnu")
    set(partita_is_as_in_ci ON)
endif()
option(PARTITA_WERROR "Turn warnings on, and into errors" ${partita_is_as_in_ci})
option(PARTITA_HEADER_CHECKS "Compile each public header alone" ${PARTITA_TESTS})
option(PARTITA_BENCHMARKS "Build the benchmarks" OFF)
option(PARTITA_BENCHMARK_PEERS "Build the peers that the benchmarks compare with" OFF)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_SOURCE_DIR}/cmake)
include(PartitaDependencies)
include(PartitaPrecompiled)
include(PartitaLibrary)
include(PartitaRegression)
if(PROJECT_IS_TOP_LEVEL)
    include(PartitaCache)
    set(PARTITA_WARM_OPTIMIZATION -O1 CACHE STRING "For WARM libraries in a release build")
    set(PARTITA_COLD_OPTIMIZATION -Og CACHE STRING "For COLD libraries in a release build")
elseif(NOT DEFINED CMAKE_UNITY_BUILD)
    set(PARTITA_OPTIMIZATION -O1 CACHE STRING "For Partita's own code; empty: as in your project")
    add_compile_options(${PARTITA_OPTIMIZATION})
endif()
if(NOT DEFINED CMAKE_UNITY_BUILD)
    # A user compiles Partita once and does not edit it.
    set(CMAKE_UNITY_BUILD ON)
    set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)
endif()
# Ninja starts a compiler for each processor, and each may need this much memory.
set(partita_compiler_mebibytes 2048)
cmake_host_system_information(RESULT partita_mebibytes QUERY TOTAL_PHYSICAL_MEMORY)
# A container sees its own control group as the root.
foreach(file IN ITEMS memory.max memory.high memory/memory.limit_in_bytes)
    if(EXISTS /sys/fs/cgroup/${file})
        file(STRINGS /sys/fs/cgroup/${file} partita_limit REGEX "^[0-9]+$")
        if(partita_limit)
            math(EXPR partita_limit "${partita_limit} >> 20")
            if(partita_limit LESS partita_mebibytes)
                set(partita_mebibytes ${partita_limit})
            endif()
        endif()
    endif()
endforeach()
math(EXPR partita_compilers "(${partita_mebibytes} - 1) / ${partita_compiler_mebibytes}")
if(partita_compilers LESS 1)
    set(partita_compilers 1)
endif()
if(NOT CMAKE_JOB_POOL_COMPILE AND NOT CMAKE_JOB_POOLS)
    set_property(GLOBAL APPEND PROPERTY JOB_POOLS partita_compilers=${partita_compilers})
    set(CMAKE_JOB_POOL_COMPILE partita_compilers)
endif()
# No source is a module. CMake 3.28 and later would scan each for imports, and clang needs a further
# package for that.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
if(PARTITA_TESTS)
    enable_testing()
    set(CMAKE_EXPORT_COMPILE_COMMANDS ON)  # a test reads them
endif()

# Libraries and program without the tests: what the tidy preset builds.
add_custom_target(partita_product)

add_subdirectory(text)
add_subdirectory(schedules)
add_subdirectory(runtime)
add_subdirectory(sim)
add_subdirectory(faults)
add_subdirectory(corpus)
add_subdirectory(models)
add_subdirectory(engine)
add_subdirectory(entrances)
add_subdirectory(cli)
if(PARTITA_INSTALL)
    add_subdirectory(deploy/download)
endif()

if(PARTITA_TESTS)
    add_subdirectory(tests)
endif()
if(PARTITA_EXAMPLES)
    add_subdirectory(examples)
endif()
if(PARTITA_BENCHMARKS)
    add_subdirectory(bench)
endif()
if(PARTITA_INSTALL)
    include(PartitaInstall)
endif()
