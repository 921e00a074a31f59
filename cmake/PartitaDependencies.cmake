# The third parties, found once for the whole build.

# Imported targets are local to a folder by default, but a project that uses add_subdirectory links
# them from outside.
set(CMAKE_FIND_PACKAGE_TARGETS_GLOBAL TRUE)

include(PartitaPackages)
foreach(row IN LISTS partita_packages)
    string(REGEX REPLACE " .*" "" target "${row}")
    partita_find_target(${target} REQUIRED)
endforeach()

# No public header includes these, so users of the installed package do not need them.
if(NOT TARGET nlohmann_json::nlohmann_json)
    find_package(nlohmann_json 3.11 CONFIG REQUIRED)
endif()
if(NOT TARGET CLI11::CLI11)
    find_package(CLI11 2.1 CONFIG REQUIRED)
endif()
