# Tests of clusters of real processes.
add_test(
    NAME deploy.restarts_and_scaling_lose_no_acknowledged_write
    COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/rolling_restart.py
            $<TARGET_FILE:partita_program> ${CMAKE_CURRENT_BINARY_DIR}/rolling_restart)
set_tests_properties(
    deploy.restarts_and_scaling_lose_no_acknowledged_write PROPERTIES PROCESSORS 2 TIMEOUT 180)
# Skipped if it cannot create network namespaces. `tools/soak kv` runs it for longer.
add_test(
    NAME deploy.history_is_linearizable_under_kills_and_partitions
    COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/kv_soak.py
            $<TARGET_FILE:partita_program> ${CMAKE_CURRENT_BINARY_DIR}/kv_soak 20)
set_tests_properties(
    deploy.history_is_linearizable_under_kills_and_partitions
    PROPERTIES PROCESSORS 2 SKIP_RETURN_CODE 77 TIMEOUT 300)
# The packages are made from the release build.
if(PARTITA_INSTALL AND CMAKE_BUILD_TYPE STREQUAL Release AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    add_test(
        NAME deploy.the_unpacked_packages_run_their_examples
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_package.sh ${PROJECT_BINARY_DIR}
                ${CMAKE_CURRENT_BINARY_DIR}/package)
    add_test(
        NAME deploy.the_package_installs_into_a_clean_root
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_clean_root.sh ${PROJECT_SOURCE_DIR}
                ${PROJECT_BINARY_DIR} ${CMAKE_CURRENT_BINARY_DIR}/clean_root)
    set_tests_properties(
        deploy.the_unpacked_packages_run_their_examples
        deploy.the_package_installs_into_a_clean_root PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 600)
endif()

add_test(NAME deploy.the_version_has_the_commit
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/check_version.py
                 $<TARGET_FILE:partita_program> ${PROJECT_VERSION})

find_program(PARTITA_DPKG_QUERY dpkg-query)
if(TARGET partita_download AND PARTITA_DPKG_QUERY AND CMAKE_BUILD_TYPE STREQUAL Release)
    set_target_properties(partita_download PROPERTIES EXCLUDE_FROM_ALL OFF)
    add_test(NAME deploy.download.is_assembled
             COMMAND ${PROJECT_SOURCE_DIR}/deploy/download/assemble ${PROJECT_BINARY_DIR}
                     ${CMAKE_CURRENT_BINARY_DIR})
    set_tests_properties(deploy.download.is_assembled PROPERTIES FIXTURES_SETUP download)
    foreach(class Contents Anywhere BusyboxRoot Workflows)
        add_test(NAME deploy.download.${class}
                 COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/check_download.py
                         partita-${PROJECT_VERSION}-linux-${CMAKE_SYSTEM_PROCESSOR}.tar.gz
                         ${class})
        set_tests_properties(
            deploy.download.${class}
            PROPERTIES FIXTURES_REQUIRED download LABELS deploy TIMEOUT 300
                       SKIP_REGULAR_EXPRESSION "OK \\(skipped")
    endforeach()
else()
    partita_add_skipped_test(deploy.download "needs a release build on Debian")
endif()

# deploy/campaign/on_kubernetes against a stand-in for kubectl. Skipped where Python has no YAML.
if(TARGET partita_program)
    add_test(NAME deploy.a_kubernetes_campaign_returns_its_results
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/check_kubernetes.py
                     ${PROJECT_SOURCE_DIR} $<TARGET_FILE:partita_program>)
    add_test(NAME deploy.discovery_trusts_only_the_authority_of_the_account
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/check_authority.py
                     $<TARGET_FILE:partita_program>)
    set_tests_properties(deploy.a_kubernetes_campaign_returns_its_results
                         deploy.discovery_trusts_only_the_authority_of_the_account
                         PROPERTIES LABELS deploy SKIP_RETURN_CODE 77 TIMEOUT 120)
endif()

partita_start_long_tests_first()
