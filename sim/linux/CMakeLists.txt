# The Linux that unchanged programs see: the guest kernel, and the machines that drive it.
add_subdirectory(images)
partita_add_library(
    processes WARM PUBLIC partita::actors partita::images
    PRIVATE Zydis::Zydis PkgConfig::libdw PkgConfig::libnghttp2 Library::http_parser
            OpenSSL::Crypto)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
    set(processor processor/x86_64)
elseif(CMAKE_SYSTEM_PROCESSOR MATCHES "^(aarch64|arm64)$")
    set(processor processor/arm64)
else()
    message(WARNING "Programs need x86-64 or arm64; build only the libraries for actors here")
    return()
endif()
include(${processor}/settings.cmake)
file(GLOB table_sources CONFIGURE_DEPENDS protocol/*.cpp)
file(GLOB processor_sources CONFIGURE_DEPENDS ${processor}/simulator/*.cpp)
target_sources(partita_processes PRIVATE ${table_sources} ${processor_sources})

# The guest kernel is an executable without a C library, embedded in this library. It is compiled
# by commands of its own, because no flag of the project (sanitizers, hardening) may reach it.
set(guest_flags -std=c++20 -O1 -fPIE -fno-exceptions -fno-rtti -fno-stack-protector
                -fno-strict-aliasing -fwrapv ${guest_processor_flags} -fno-threadsafe-statics
                -fno-asynchronous-unwind-tables -U_FORTIFY_SOURCE
                -fmacro-prefix-map=${CMAKE_CURRENT_SOURCE_DIR}/=)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    list(APPEND guest_flags ${PARTITA_GCC_HEAP})
endif()
if(PARTITA_WERROR)
    list(APPEND guest_flags ${PARTITA_WARNINGS} -Wshadow -Wconversion)
endif()

set(guest_sources "")
set(guest_objects "")
# partita_add_guest_unit(NAME folder...) compiles the sources of these folders together.
function(partita_add_guest_unit unit)
    set(includes "")
    foreach(folder IN LISTS ARGN)
        file(GLOB sources CONFIGURE_DEPENDS ${folder}/*.cpp)
        list(APPEND guest_sources ${sources})
        list(TRANSFORM sources REPLACE "(.+)" "#include \"\\1\"\n")
        string(APPEND includes ${sources})
    endforeach()
    file(CONFIGURE OUTPUT ${unit}.cpp CONTENT "${includes}")
    add_custom_command(
        OUTPUT ${unit}.o DEPENDS ${CMAKE_CURRENT_BINARY_DIR}/${unit}.cpp DEPFILE ${unit}.d VERBATIM
        COMMAND ${CMAKE_CXX_COMPILER_LAUNCHER} ${CMAKE_CXX_COMPILER} ${guest_flags}
                -I${CMAKE_CURRENT_SOURCE_DIR} -I${PROJECT_SOURCE_DIR}/text/include
                -I${PROJECT_SOURCE_DIR}/sim/linux/images/include
                -MD -MF ${unit}.d -c ${unit}.cpp -o ${unit}.o)
    list(APPEND guest_objects ${unit}.o)
    return(PROPAGATE guest_sources guest_objects)
endfunction()

set(guest_folders protocol guest/base guest/host guest/tasks guest/files guest/tree guest/net
                  guest/memory guest/sites guest/async guest/proc guest/calls ${processor}/guest)
if(CMAKE_UNITY_BUILD AND CMAKE_UNITY_BUILD_BATCH_SIZE EQUAL 0)
    partita_add_guest_unit(guest_kernel ${guest_folders})
else()
    foreach(folder IN LISTS guest_folders)
        string(REPLACE / _ unit ${folder})
        partita_add_guest_unit(${unit} ${folder})
    endforeach()
endif()

# The library that programs load to report assertions. The guest kernel contains it.
add_custom_command(
    OUTPUT voidstar.so DEPENDS sdk/voidstar.cpp protocol/machine_records.hpp ${processor}/facts.hpp
    VERBATIM
    COMMAND ${CMAKE_CXX_COMPILER} ${guest_flags} -fPIC -shared -nostdlib -s
            -Wl,--hash-style=both,--build-id=none ${CMAKE_CURRENT_SOURCE_DIR}/sdk/voidstar.cpp
            -o voidstar.so)

add_custom_command(
    OUTPUT planted_race DEPENDS sdk/planted_race.cpp ${processor}/facts.hpp VERBATIM
    COMMAND ${CMAKE_CXX_COMPILER} ${guest_flags} -static -nostdlib -Wl,--entry=run_race
            -Wl,-z,max-page-size=4096 ${CMAKE_CURRENT_SOURCE_DIR}/sdk/planted_race.cpp
            -o planted_race)

# `guest` keeps its symbols, for finding the offset of a fault.
add_custom_command(
    OUTPUT guest_image.cpp BYPRODUCTS guest guest_image
    DEPENDS ${guest_objects} voidstar.so planted_race embed.cmake
    VERBATIM
    COMMAND ${CMAKE_CXX_COMPILER} ${guest_objects} -static -nostdlib
            -Wl,-Ttext-segment=0x7ff000000000,--no-relax,-z,noexecstack
            -Wl,-z,max-page-size=4096
            -Wl,-b,binary,voidstar.so,-b,${guest_object_format} -lstdc++ -o guest
    COMMAND ${CMAKE_STRIP} guest -o guest_image
    COMMAND ${CMAKE_COMMAND} -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake)
target_sources(partita_processes PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/guest_image.cpp)
set_source_files_properties(
    ${CMAKE_CURRENT_BINARY_DIR}/guest_image.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# Never built: gives editors and clang-tidy a command for each source of the guest kernel.
list(REMOVE_ITEM guest_sources ${table_sources})
add_library(partita_guest_sources OBJECT EXCLUDE_FROM_ALL ${guest_sources})
target_compile_options(partita_guest_sources PRIVATE ${guest_flags})
target_include_directories(partita_guest_sources PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(partita_guest_sources PRIVATE partita::images)
