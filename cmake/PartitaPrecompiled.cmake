# Precompiled headers. Parsing the same headers would otherwise take a fifth of a unity build.
option(PARTITA_PRECOMPILE "Precompile the headers that most units include" ON)

# partita_precompile(TARGET GROUP HEADERS header... [LINK target...] [OPTIONS option...])
#
# Gives TARGET the precompiled headers of GROUP. A separate target builds them, so that members of
# the group do not wait for each other. All members must be compiled with the same OPTIONS.
function(partita_precompile target group)
    if(NOT PARTITA_PRECOMPILE)
        return()
    endif()
    cmake_parse_arguments(PARSE_ARGV 2 arg "" "" "HEADERS;LINK;OPTIONS")
    set(owner partita_precompiled_${group})
    if(NOT TARGET ${owner})
        set(source ${CMAKE_CURRENT_BINARY_DIR}/${owner}.cpp)
        file(CONFIGURE OUTPUT ${source} CONTENT "")
        get_target_property(type ${target} TYPE)
        if(type STREQUAL EXECUTABLE)  # -fPIE instead of -fPIC, and main() is in what it links
            add_executable(${owner} EXCLUDE_FROM_ALL ${source})
        else()
            add_library(${owner} OBJECT EXCLUDE_FROM_ALL ${source})
        endif()
        target_link_libraries(${owner} PRIVATE ${arg_LINK})
        target_precompile_headers(${owner} PRIVATE ${arg_HEADERS})
        partita_set_build_options(${owner})
        target_compile_options(${owner} PRIVATE ${arg_OPTIONS})
        # With timestamps, the file differs in each build and its users miss the compiler cache.
        target_compile_options(
            ${owner} PRIVATE "$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")
        # The headers of the libraries are enough, so no member waits for their objects.
        set_target_properties(${owner} PROPERTIES CXX_CLANG_TIDY "" OPTIMIZE_DEPENDENCIES ON)
        # ccache must compare the bytes of these headers, not their preprocessed text. Otherwise an
        # edited comment keeps the old result, in which `#pragma once` does not know the new file.
        if(CMAKE_CXX_COMPILER_LAUNCHER)
            set(launcher ${CMAKE_COMMAND} -E env CCACHE_DEPEND=1 ${CMAKE_CXX_COMPILER_LAUNCHER})
            set_target_properties(${owner} PROPERTIES CXX_COMPILER_LAUNCHER "${launcher}")
        endif()
    endif()
    target_precompile_headers(${target} REUSE_FROM ${owner})
endfunction()

set(PARTITA_STANDARD_HEADERS
    <algorithm> <any> <array> <chrono> <cstdint> <deque> <filesystem> <functional> <map> <memory>
    <optional> <set> <span> <sstream> <string> <string_view> <utility> <variant> <vector>)

# partita_precompile_library(TARGET standard|trials HOT|WARM|COLD)
#
# Gives TARGET the standard headers, or those of a trial too, and the optimisation for its use.
function(partita_precompile_library target group use)
    set(options "")
    set(suffix "")
    if(PARTITA_${use}_OPTIMIZATION AND CMAKE_BUILD_TYPE STREQUAL Release)
        set(options ${PARTITA_${use}_OPTIMIZATION})
        string(TOLOWER _${use} suffix)
        if(use STREQUAL WARM AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
            list(APPEND options -ftree-loop-distribute-patterns)  # or it clears byte by byte
        endif()
    endif()
    set(headers ${PARTITA_STANDARD_HEADERS} <tl/expected.hpp>)
    set(libraries tl::expected)
    if(group STREQUAL trials AND suffix STREQUAL _warm)
        set(group standard)  # too few libraries to repay a group of their own
    elseif(group STREQUAL trials)
        list(APPEND headers <partita/partita.hpp> <partita/schedules/codec.hpp>
                            <partita/trials/run.hpp>)
        set(libraries partita::runner)
    endif()
    target_compile_options(${target} PRIVATE ${options})
    partita_precompile(
        ${target} ${group}${suffix} HEADERS ${headers} LINK ${libraries} OPTIONS ${options})
endfunction()
