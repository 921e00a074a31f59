# The third parties that our libraries link: a target, its Debian package, and the arguments of
# find_package() or pkg_check_modules(). One table for this build and for the installed package,
# which looks for those of the components that a user asks for.
set(partita_packages
    "tl::expected         libexpected-dev      = tl-expected CONFIG"
    "Boost::context       libboost-context-dev = Boost 1.74 CONFIG COMPONENTS context"
    "rapidcheck           librapidcheck-dev    = rapidcheck CONFIG" # it states no version
    "pugixml::pugixml     libpugixml-dev       = pugixml 1.12 CONFIG"
    "SQLite::SQLite3      libsqlite3-dev       = SQLite3 3.40"
    "OpenSSL::Crypto      libssl-dev           = OpenSSL 3.0 COMPONENTS Crypto SSL"
    "OpenSSL::SSL         libssl-dev           = OpenSSL 3.0 COMPONENTS Crypto SSL"
    "Threads::Threads     libc6-dev            = Threads"
    "CURL::libcurl        libcurl4-openssl-dev = CURL 7.85"
    "prometheus-cpp::pull prometheus-cpp-dev   = prometheus-cpp CONFIG" # it states no version
    "Zydis::Zydis         libzydis-dev         = zydis 4.0 CONFIG"
    # Debian's packages of these have no CMake files.
    "PkgConfig::libarchive libarchive-dev      = pkg-config libarchive>=3.4"
    "PkgConfig::libcares  libc-ares-dev        = pkg-config libcares>=1.18"
    "PkgConfig::libdw     libdw-dev            = pkg-config libdw>=0.188"
    "PkgConfig::libnghttp2 libnghttp2-dev      = pkg-config libnghttp2>=1.40"
    "Library::http_parser libhttp-parser-dev   = library http_parser"
    "PkgConfig::libzstd   libzstd-dev          = pkg-config libzstd>=1.5"
    "PkgConfig::libxxhash libxxhash-dev        = pkg-config libxxhash>=0.8"
    # Debian 13 has a fork under this name, with another interface and other defects.
    "PkgConfig::libraft   libraft-dev          = OPTIONAL pkg-config raft=0.15.0")

# partita_find_target(TARGET [REQUIRED] [QUIET])
#
# Finds the package of a target in the table, unless it is already found. An OPTIONAL package may be
# missing.
function(partita_find_target target)
    set(row ${partita_packages})
    list(FILTER row INCLUDE REGEX "^${target} ")
    if(NOT row)
        message(FATAL_ERROR "${target} is linked, but has no row in PartitaPackages.cmake")
    endif()
    if(TARGET ${target})
        return()
    endif()
    string(REGEX REPLACE "^.* = " "" row "${row}")
    separate_arguments(package UNIX_COMMAND "${row}")
    if(package MATCHES "^OPTIONAL;")
        list(POP_FRONT package)
        list(REMOVE_ITEM ARGN REQUIRED)
    endif()
    if(package MATCHES "^pkg-config;(.*)")
        set(module ${CMAKE_MATCH_1})
        string(REGEX REPLACE "^PkgConfig::" "" name ${target})
        find_package(PkgConfig ${ARGN})
        if(PKG_CONFIG_FOUND)
            pkg_check_modules(${name} ${ARGN} IMPORTED_TARGET GLOBAL ${module})
        endif()
    elseif(package MATCHES "^library;(.*)") # it has no file for pkg-config either
        set(name ${CMAKE_MATCH_1})
        list(FILTER ARGN INCLUDE REGEX "^REQUIRED$")
        find_library(${name}_LIBRARY ${name} ${ARGN})
        find_path(${name}_HEADERS ${name}.h ${ARGN})
        if(${name}_LIBRARY AND ${name}_HEADERS)
            add_library(${target} UNKNOWN IMPORTED GLOBAL)
            set_target_properties(
                ${target} PROPERTIES IMPORTED_LOCATION ${${name}_LIBRARY}
                                     INTERFACE_INCLUDE_DIRECTORIES ${${name}_HEADERS})
        endif()
    else()
        find_package(${package} ${ARGN})
    endif()
endfunction()
