# partita_inline_page(TARGET NAME)
#
# Makes one HTML page without outside references from the folder `page` (page.html, page.css,
# page.js, optionally shapes.svg) and the d3 library. TARGET can then include <NAME_page.hpp>, which
# defines the text before and after the page's data as NAME_page_head and NAME_page_tail, and
# NAME_page_shapes. Each is an array of pieces that are short enough for every compiler.
function(partita_inline_page target name)
    find_file(PARTITA_D3 d3.min.js PATH_SUFFIXES d3/dist
              PATHS /usr/share/nodejs /usr/lib/node_modules /usr/local/lib/node_modules
              DOC "d3, which the HTML pages draw with")
    if(NOT PARTITA_D3)
        message(FATAL_ERROR "d3.min.js was not found: install the package node-d3, run "
                            "`npm install --global d3@5`, or set PARTITA_D3 to the file")
    endif()
    set(folder ${CMAKE_CURRENT_SOURCE_DIR}/page)
    set(shapes "")
    file(READ ${folder}/page.html page)
    foreach(part IN ITEMS "d3=${PARTITA_D3}" "css=${folder}/page.css" "js=${folder}/page.js"
                          "licence=${CMAKE_CURRENT_FUNCTION_LIST_DIR}/d3-licence.txt"
                          "shapes=${folder}/shapes.svg")
        string(REGEX MATCH "^([^=]*)=(.*)$" part "${part}")
        set(key ${CMAKE_MATCH_1})
        set(file ${CMAKE_MATCH_2})
        if(page MATCHES "@${key}@")
            file(READ ${file} ${key})
            string(REPLACE "@${key}@" "${${key}}" page "${page}")
            set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
        endif()
    endforeach()
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${folder}/page.html)
    string(FIND "${page}" "@data@" middle)
    string(SUBSTRING "${page}" 0 ${middle} head)
    math(EXPR middle "${middle} + 6")
    string(SUBSTRING "${page}" ${middle} -1 tail)
    set(code "#pragma once\n#include <array>\n#include <string_view>\nnamespace partita::cli {\n")
    foreach(part IN ITEMS head tail shapes)
        string(APPEND code "inline constexpr std::array ${name}_page_${part}{\n")
        string(LENGTH "${${part}}" length)
        foreach(at RANGE 0 ${length} 16000)
            string(SUBSTRING "${${part}}" ${at} 16000 piece)
            string(APPEND code "    std::string_view{R\"~~~(${piece})~~~\"},\n")
        endforeach()
        string(APPEND code "};\n")
    endforeach()
    file(CONFIGURE OUTPUT generated/${name}_page.hpp CONTENT "@code@}\n" @ONLY)
    target_include_directories(${target} PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated)
endfunction()
