# g++ spends a tenth of its time collecting garbage, unless its heap may grow to this many KiB.
set(PARTITA_GCC_HEAP --param=ggc-min-heapsize=1572864)

set(PARTITA_WARNINGS -Wall -Wextra -Werror)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    # These are guesses. The first suspects each function that takes a temporary and returns a
    # reference, and the second many a move of a std::optional or std::variant.
    list(APPEND PARTITA_WARNINGS -Wno-dangling-reference -Wno-maybe-uninitialized)
endif()

# partita_add_library(NAME [INTERNAL] [WARM|COLD] [PRECOMPILED trials]
#                     [PUBLIC target...] [PRIVATE target...] [PRIVATE_HEADERS target...])
#
# Builds the current folder as the static library partita::NAME, from include/**/*.hpp and
# src/**/*.cpp. The folder can include only the headers of the targets that it links.
#
#     INTERNAL            the headers are not installed
#     WARM                a small part of each trial: compiled with PARTITA_WARM_OPTIMIZATION
#     COLD                next to no part of a trial: compiled with PARTITA_COLD_OPTIMIZATION
#     PRECOMPILED trials  precompile the application API as well as the standard headers
#     PRIVATE_HEADERS     header-only libraries that users of the installed package do not need
function(partita_add_library name)
    cmake_parse_arguments(
        PARSE_ARGV 1 arg "INTERNAL;WARM;COLD" "PRECOMPILED" "PUBLIC;PRIVATE;PRIVATE_HEADERS")
    set(include_root ${CMAKE_CURRENT_SOURCE_DIR}/include)
    if(arg_INTERNAL AND NOT EXISTS ${include_root})
        # Headers are next to the sources, and are included by their path: <cli/report/junit.hpp>.
        set(include_root ${PROJECT_SOURCE_DIR})
        file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
    else()
        file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/src/*.cpp)
    endif()

    set(target partita_${name})
    if(sources)
        add_library(${target} STATIC ${sources})
        target_include_directories(${target} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/src)
        target_link_libraries(${target} PRIVATE ${arg_PRIVATE})
        foreach(header_only IN LISTS arg_PRIVATE_HEADERS)
            target_link_libraries(${target} PRIVATE $<BUILD_INTERFACE:${header_only}>)
        endforeach()
        partita_set_build_options(${target} STRICT)
        if(NOT arg_PRECOMPILED)
            set(arg_PRECOMPILED standard)
        endif()
        set(use HOT)
        if(arg_WARM)
            set(use WARM)
        elseif(arg_COLD)
            set(use COLD)
        endif()
        partita_precompile_library(${target} ${arg_PRECOMPILED} ${use})
        set(scope PUBLIC)
    else()
        add_library(${target} INTERFACE)  # headers only, so far
        set(scope INTERFACE)
    endif()

    add_library(partita::${name} ALIAS ${target})
    set_target_properties(${target} PROPERTIES EXPORT_NAME ${name})
    target_compile_features(${target} ${scope} cxx_std_20)
    # Fused multiply-add would make results differ between machines, also in users' code.
    target_compile_options(${target} ${scope} -ffp-contract=off)
    target_link_libraries(${target} ${scope} ${arg_PUBLIC})
    target_include_directories(
        ${target} ${scope} $<BUILD_INTERFACE:${include_root}> $<INSTALL_INTERFACE:include>)

    set_property(GLOBAL APPEND PROPERTY PARTITA_LIBRARIES ${name})
    if(NOT arg_INTERNAL)
        set_property(GLOBAL APPEND PROPERTY PARTITA_COMPONENTS ${name})
    endif()
    if(NOT arg_INTERNAL AND EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/include)
        set_property(GLOBAL APPEND PROPERTY PARTITA_HEADER_FOLDERS
                                            ${CMAKE_CURRENT_SOURCE_DIR}/include/)
    endif()
    add_dependencies(partita_product ${target})
    if(NOT PROJECT_IS_TOP_LEVEL AND NOT PARTITA_INSTALL)
        set_target_properties(${target} PROPERTIES EXCLUDE_FROM_ALL ON)
    endif()
    if(PARTITA_HEADER_CHECKS)
        partita_check_headers(${name})
    endif()
endfunction()

# partita_add_bundle(NAME library...)
#
# The target and package component partita::NAME, which only links those libraries.
function(partita_add_bundle name)
    list(TRANSFORM ARGN PREPEND partita:: OUTPUT_VARIABLE libraries)
    add_library(partita_${name} INTERFACE)
    add_library(partita::${name} ALIAS partita_${name})
    set_target_properties(partita_${name} PROPERTIES EXPORT_NAME ${name})
    target_link_libraries(partita_${name} INTERFACE ${libraries})
    set_property(GLOBAL APPEND PROPERTY PARTITA_LIBRARIES ${name})
    set_property(GLOBAL APPEND PROPERTY PARTITA_COMPONENTS ${name})
endfunction()

# partita_set_build_options(TARGET [STRICT])
#
# Sets the options for our own code. STRICT adds warnings that GoogleTest's macros would trigger.
function(partita_set_build_options target)
    cmake_parse_arguments(PARSE_ARGV 1 arg "STRICT" "" "")
    set_target_properties(${target} PROPERTIES CXX_EXTENSIONS OFF POSITION_INDEPENDENT_CODE ON)
    target_compile_features(${target} PRIVATE cxx_std_20)
    target_compile_options(${target} PRIVATE -ffp-contract=off)
    if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
        # As on x86-64, so that bytes are compared and hashed alike.
        target_compile_options(${target} PRIVATE -fsigned-char)
    endif()
    # Leaves out of common headers what changes with each new fault or excuse.
    target_compile_definitions(${target} PRIVATE PARTITA_EXPLICIT_INCLUDES)
    # A quarter of a trial is short calls of the C library. This saves each of them a jump.
    target_compile_options(${target} PRIVATE -fno-plt)
    # Without this, g++ inlines no exported function into position-independent code.
    target_compile_options(${target} PRIVATE $<$<CXX_COMPILER_ID:GNU>:-fno-semantic-interposition>)
    if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
        # These passes take time to compile, and trials are no faster with them.
        target_compile_options(${target} PRIVATE -fno-schedule-insns2 -fno-ipa-icf)
        # By default g++ clears and copies small structures with `rep`, which is slow to start.
        target_compile_options(${target} PRIVATE $<$<CONFIG:Release>:-mstringop-strategy=libcall>)
    endif()
    target_compile_options(${target} PRIVATE $<$<CXX_COMPILER_ID:GNU>:${PARTITA_GCC_HEAP}>)
    # __FILE__ from the root of the checkout, wherever that is: messages are equal on every machine.
    # A compiler cache may hand the compiler relative paths, hence the second one.
    file(RELATIVE_PATH to_source ${CMAKE_BINARY_DIR} ${PROJECT_SOURCE_DIR})
    target_compile_options(
        ${target} PRIVATE -fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=
                          -fmacro-prefix-map=${to_source}=)
    if(PARTITA_WERROR)
        target_compile_options(${target} PRIVATE ${PARTITA_WARNINGS} -Wpedantic)
        if(arg_STRICT)
            target_compile_options(${target} PRIVATE -Wshadow -Wconversion)
        endif()
    endif()
endfunction()

# partita_check_headers(NAME)
#
# Compiles each public header of NAME alone, with only the include paths of its dependencies. The
# target partita_header_checks builds all of these.
function(partita_check_headers name)
    if(NOT TARGET partita_header_checks)
        add_custom_target(partita_header_checks ALL)
    endif()
    set(base ${CMAKE_CURRENT_SOURCE_DIR}/include)
    file(GLOB_RECURSE headers CONFIGURE_DEPENDS RELATIVE ${base} ${base}/*.hpp)
    set(units "")
    foreach(header IN LISTS headers)
        set(unit ${CMAKE_CURRENT_BINARY_DIR}/header_checks/${header}.cpp)
        # Twice: a header without an include guard fails as well.
        file(CONFIGURE OUTPUT ${unit} CONTENT "#include <${header}>\n#include <${header}>\n")
        list(APPEND units ${unit})
    endforeach()
    if(units)
        set(target partita_${name}_header_checks)
        add_library(${target} OBJECT ${units})
        target_link_libraries(${target} PRIVATE partita::${name})
        partita_set_build_options(${target} STRICT)
        # The checks need the headers of the libraries, not their objects.
        set_target_properties(
            ${target} PROPERTIES CXX_CLANG_TIDY "" OPTIMIZE_DEPENDENCIES ON UNITY_BUILD OFF)
        add_dependencies(partita_header_checks ${target})
    endif()
endfunction()
