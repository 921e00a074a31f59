# Built only if libraft 0.15 is installed. Separate, so that the other applications do not need it.
if(NOT TARGET PkgConfig::libraft)
    return()
endif()
partita_add_library(
    libraft INTERNAL PRECOMPILED trials PUBLIC partita::trials PRIVATE PkgConfig::libraft)
target_include_directories(partita_libraft PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/../src)
