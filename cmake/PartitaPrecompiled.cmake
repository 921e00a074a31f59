# Precompiled headers, for fast incremental builds. Full builds use CMAKE_UNITY_BUILD instead.
option(PARTITA_PRECOMPILE "Precompile the headers that most units include" OFF)

# partita_precompile(TARGET GROUP HEADERS header... [LINK target...])
#
# Gives TARGET the precompiled headers of GROUP. A separate target builds them, so that members of
# the group do not wait for each other.
function(partita_precompile target group)
    if(NOT PARTITA_PRECOMPILE)
        return()
    endif()
    cmake_parse_arguments(PARSE_ARGV 2 arg "" "" "HEADERS;LINK")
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
        # With timestamps, the file differs in each build and its users miss the compiler cache.
        target_compile_options(
            ${owner} PRIVATE "$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")
        set_target_properties(${owner} PROPERTIES CXX_CLANG_TIDY "")
    endif()
    target_precompile_headers(${target} REUSE_FROM ${owner})
endfunction()

set(PARTITA_STANDARD_HEADERS
    <algorithm> <any> <array> <chrono> <cstdint> <functional> <map> <memory> <optional> <set> <span>
    <string> <string_view> <utility> <variant> <vector>)
