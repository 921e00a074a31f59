# The comparison of crash tests with a real ext4; see tools/try_ext4.
add_executable(partita_run_file_calls programs/run_file_calls.cpp file_calls.cpp)
target_link_options(partita_run_file_calls PRIVATE -static-libstdc++ -static-libgcc)
target_compile_features(partita_run_file_calls PRIVATE cxx_std_20)

add_library(partita_listed_states STATIC file_calls.cpp listed_states.cpp)
target_link_libraries(partita_listed_states PRIVATE partita::process_cluster)
target_compile_features(partita_listed_states PUBLIC cxx_std_20)
target_include_directories(partita_listed_states PRIVATE ${PROJECT_SOURCE_DIR}/sim/src)
target_compile_definitions(
    partita_listed_states PRIVATE PARTITA_RUN_FILE_CALLS="$<TARGET_FILE:partita_run_file_calls>")
add_dependencies(partita_listed_states partita_run_file_calls)
partita_set_build_options(partita_listed_states)

add_executable(partita_ext4_tests observed_states_test.cpp)
target_link_libraries(partita_ext4_tests PRIVATE partita_listed_states GTest::gtest_main)
partita_set_build_options(partita_ext4_tests)
add_test(NAME ext4.observed_states COMMAND partita_ext4_tests
         WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(ext4.observed_states PROPERTIES LABELS ext4 TIMEOUT 600)

find_package(PkgConfig REQUIRED)
pkg_check_modules(FUSE IMPORTED_TARGET fuse3)
if(FUSE_FOUND)
    add_executable(
        partita_try_ext4 oracle/real_ext4.cpp oracle/recording_device.cpp oracle/try_ext4.cpp)
    target_link_libraries(partita_try_ext4 PRIVATE partita_listed_states PkgConfig::FUSE rapidcheck)
    partita_set_build_options(partita_try_ext4)
endif()
