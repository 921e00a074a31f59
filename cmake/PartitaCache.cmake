# ccache, when the machine has it. The base directory makes a second checkout hit what the first one
# compiled: paths below it count as relative.
find_program(PARTITA_CCACHE ccache DOC "Compiler cache; set it to an empty string to do without")
if(PARTITA_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
    # ccache guesses the compiler from its name, and keeps no precompiled header of one called c++.
    set(partita_compiler_type auto)
    if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
        set(partita_compiler_type gcc)
    endif()
    set(CMAKE_CXX_COMPILER_LAUNCHER
        ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1
        CCACHE_COMPILERTYPE=${partita_compiler_type}
        CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime
        ${PARTITA_CCACHE})
endif()
