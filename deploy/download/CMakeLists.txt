# The two executables of the download, built by the target partita_download. `assemble` packs them.

# The shared libarchive brings libxml2 and ICU, which would double the download. The static one
# gives the program only what it uses: tar, gzip and zstd.
find_library(PARTITA_STATIC_ARCHIVE libarchive.a)
if(NOT PARTITA_STATIC_ARCHIVE)
    return()
endif()
add_executable(partita_download_program EXCLUDE_FROM_ALL)
# An RPATH also serves the libraries' own dependencies, and precedes LD_LIBRARY_PATH; a RUNPATH
# does neither.
target_link_options(partita_download_program PRIVATE LINKER:--as-needed,--disable-new-dtags)
# The code that uses libarchive comes first, so that the static library serves it.
target_link_libraries(
    partita_download_program PRIVATE $<TARGET_OBJECTS:partita_images> ${PARTITA_STATIC_ARCHIVE} z
                                     PkgConfig::libzstd partita_program_main)
set_target_properties(
    partita_download_program PROPERTIES OUTPUT_NAME program BUILD_WITH_INSTALL_RPATH ON
                                        INSTALL_RPATH "$ORIGIN")

add_executable(partita_download_launcher EXCLUDE_FROM_ALL launcher.cpp)
target_link_options(partita_download_launcher PRIVATE -static)
set_target_properties(partita_download_launcher PROPERTIES OUTPUT_NAME launcher)
partita_set_build_options(partita_download_launcher STRICT)

foreach(part program launcher)
    target_link_options(partita_download_${part} PRIVATE LINKER:--gc-sections)
endforeach()
set_target_properties(partita_download_program partita_download_launcher
                      PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/download)
# The program writes the manual page.
add_custom_target(partita_download)
add_dependencies(
    partita_download partita_download_launcher partita_download_program partita_program)
