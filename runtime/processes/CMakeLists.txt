partita_add_library(processes COLD PUBLIC partita::actors)
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
    return()  # check_program() reports this
endif()

# The guest kernel is an executable without a C library, embedded in this library. It is compiled
# by a command of its own, because no flag of the project (sanitizers, hardening) may reach it.
file(GLOB guest_sources CONFIGURE_DEPENDS guest/*.cpp)
file(GLOB guest_headers CONFIGURE_DEPENDS guest/*.hpp)
list(TRANSFORM guest_sources REPLACE "(.+)" "#include \"\\1\"\n" OUTPUT_VARIABLE includes)
list(JOIN includes "" includes)
file(CONFIGURE OUTPUT guest.cpp CONTENT "${includes}")
set(guest_flags -std=c++20 -O1 -fPIE -fno-exceptions -fno-rtti -fno-stack-protector
                -fno-strict-aliasing -fwrapv -fcf-protection=none -U_FORTIFY_SOURCE)
if(PARTITA_WERROR)
    list(APPEND guest_flags -Wall -Wextra -Wshadow -Wconversion -Werror)
endif()
add_custom_command(
    OUTPUT guest_image.cpp BYPRODUCTS guest DEPENDS ${guest_sources} ${guest_headers} embed.cmake
    COMMAND ${CMAKE_CXX_COMPILER} ${guest_flags} -I${PROJECT_SOURCE_DIR}/text/include guest.cpp -s
            -static -nostdlib -Wl,-Ttext-segment=0x600000000000,--no-relax -lstdc++ -o guest
    COMMAND ${CMAKE_CXX_COMPILER} -E -dM -include asm/unistd_64.h -x c++ /dev/null -o calls.txt
    COMMAND ${CMAKE_COMMAND} -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake VERBATIM)
target_sources(partita_processes PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/guest_image.cpp)
set_source_files_properties(
    ${CMAKE_CURRENT_BINARY_DIR}/guest_image.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# Never built: gives editors and clang-tidy a command for each source of the guest kernel.
add_library(partita_guest_sources OBJECT EXCLUDE_FROM_ALL ${guest_sources})
target_compile_options(partita_guest_sources PRIVATE ${guest_flags})
target_link_libraries(partita_guest_sources PRIVATE partita::text)
