# Install rules and the CMake package: find_package(partita 0.1 CONFIG [COMPONENTS library...]).
include(CMakePackageConfigHelpers)
include(GNUInstallDirs)

set(partita_package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/partita)
get_property(partita_libraries GLOBAL PROPERTY PARTITA_LIBRARIES)
get_property(partita_components GLOBAL PROPERTY PARTITA_COMPONENTS)
get_property(partita_header_folders GLOBAL PROPERTY PARTITA_HEADER_FOLDERS)

# Sets the global property partita_parts_LIBRARY: all that the library links, in dependency order,
# and then the library itself.
function(partita_collect_parts library)
    get_property(parts GLOBAL PROPERTY partita_parts_${library})
    if(parts)
        return()
    endif()
    set(parts "")
    get_target_property(links partita_${library} INTERFACE_LINK_LIBRARIES)
    foreach(link IN LISTS links)
        string(REGEX REPLACE "^\\$<LINK_ONLY:(.*)>$" "\\1" link "${link}")
        if(link MATCHES "^partita::(.*)")
            partita_collect_parts(${CMAKE_MATCH_1})
            get_property(linked_parts GLOBAL PROPERTY partita_parts_${CMAKE_MATCH_1})
            list(APPEND parts ${linked_parts})
        elseif(link AND NOT link MATCHES "BUILD_INTERFACE")
            partita_find_target(${link} REQUIRED)  # an error unless a user can find it, too
            list(APPEND parts ${link})
        endif()
    endforeach()
    list(REMOVE_DUPLICATES parts)
    set_property(GLOBAL PROPERTY partita_parts_${library} ${parts} partita::${library})
endfunction()

# Each library has its own export, and a list of its parts.
foreach(library IN LISTS partita_libraries)
    install(TARGETS partita_${library} EXPORT partita-${library})
    install(EXPORT partita-${library} NAMESPACE partita:: DESTINATION ${partita_package_dir})
    partita_collect_parts(${library})
    get_property(parts GLOBAL PROPERTY partita_parts_${library})
    list(JOIN parts " " parts)
    string(APPEND partita_parts "set(partita_parts_${library} ${parts})\n")
endforeach()
if(TARGET partita_program)
    install(TARGETS partita_program EXPORT partita-program RUNTIME COMPONENT program)
    install(EXPORT partita-program NAMESPACE partita:: DESTINATION ${partita_package_dir})
    # The manual page and completion scripts; see PartitaManual.cmake.
    install(DIRECTORY ${PROJECT_BINARY_DIR}/share/ TYPE DATA COMPONENT program OPTIONAL)
    install(FILES README.md deploy/copyright TYPE DOC COMPONENT program)
    install(FILES bench/RESULTS.md DESTINATION ${CMAKE_INSTALL_DOCDIR}/bench COMPONENT program)
    install(DIRECTORY docs TYPE DOC COMPONENT program FILES_MATCHING
            PATTERN *.md PATTERN *.svg PATTERN *.png)
    install(DIRECTORY examples TYPE DOC COMPONENT program USE_SOURCE_PERMISSIONS
            PATTERN build EXCLUDE)
    install(DIRECTORY deploy/campaign deploy/ci DESTINATION ${CMAKE_INSTALL_DOCDIR}/deploy
            COMPONENT program USE_SOURCE_PERMISSIONS)
    install(FILES deploy/copyright DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/libpartita-dev)
    list(APPEND partita_components program)
    string(APPEND partita_parts "set(partita_parts_program partita::program)")
endif()

install(DIRECTORY ${partita_header_folders} DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}
        FILES_MATCHING PATTERN *.hpp)
configure_package_config_file(
    ${PROJECT_SOURCE_DIR}/cmake/partitaConfig.cmake.in ${PROJECT_BINARY_DIR}/partitaConfig.cmake
    INSTALL_DESTINATION ${partita_package_dir})
# Each release is compatible with earlier ones; see docs/compatibility.md.
write_basic_package_version_file(
    ${PROJECT_BINARY_DIR}/partitaConfigVersion.cmake COMPATIBILITY SameMajorVersion)
install(FILES ${PROJECT_BINARY_DIR}/partitaConfig.cmake
              ${PROJECT_BINARY_DIR}/partitaConfigVersion.cmake
              ${PROJECT_SOURCE_DIR}/cmake/PartitaPackages.cmake
              ${PROJECT_SOURCE_DIR}/cmake/PartitaRegression.cmake
        DESTINATION ${partita_package_dir})

# Debian packages: `cpack --config build/release/CPackConfig.cmake`, or deploy/package.
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME partita)
set(CPACK_PACKAGE_VENDOR Partita)
set(CPACK_PACKAGE_CONTACT "The authors of Partita"
    CACHE STRING "Maintainer of the Debian packages; an archive needs `Name <address>`")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_COMPONENTS_ALL program Unspecified)
set(CPACK_DEBIAN_PROGRAM_PACKAGE_NAME partita)
set(CPACK_DEBIAN_PROGRAM_PACKAGE_SECTION devel)
set(CPACK_DEBIAN_PROGRAM_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PROGRAM_PACKAGE_RECOMMENDS python3)  # for the examples and `new --service`
set(CPACK_COMPONENT_PROGRAM_DESCRIPTION "${PROJECT_DESCRIPTION}: the program")
set(CPACK_DEBIAN_UNSPECIFIED_PACKAGE_NAME libpartita-dev)
set(CPACK_DEBIAN_UNSPECIFIED_PACKAGE_SECTION libdevel)
set(CPACK_COMPONENT_UNSPECIFIED_DESCRIPTION "${PROJECT_DESCRIPTION}: libraries for your own")
# The development package depends on the packages in PartitaPackages.cmake.
set(partita_needed "")
foreach(row IN LISTS partita_packages)
    if(row MATCHES "^([^ ]+) +([^ ]+) ")
        if(TARGET ${CMAKE_MATCH_1})  # an optional one may be missing
            list(APPEND partita_needed ${CMAKE_MATCH_2})
        endif()
    endif()
endforeach()
list(REMOVE_DUPLICATES partita_needed)
list(APPEND partita_needed "partita (= ${PROJECT_VERSION})" "g++ | clang" cmake make pkg-config)
list(JOIN partita_needed ", " CPACK_DEBIAN_UNSPECIFIED_PACKAGE_DEPENDS)
include(CPack)
