# Builds the examples with find_package, and examples/consumer also with add_subdirectory. Their
# build directory is next to ours and has the same options, so compiled objects can be reused.

function(partita_add_packaging_test way)
    set(settings "")
    foreach(variable IN ITEMS CMAKE_CXX_COMPILER CMAKE_BUILD_TYPE CMAKE_CXX_FLAGS
                              CMAKE_CXX_FLAGS_DEBUG CMAKE_CXX_FLAGS_RELEASE CMAKE_UNITY_BUILD
                              CMAKE_UNITY_BUILD_BATCH_SIZE PARTITA_WERROR PARTITA_PRECOMPILE
                              PARTITA_WARM_OPTIMIZATION PARTITA_COLD_OPTIMIZATION)
        if(DEFINED ${variable})
            list(APPEND settings "-D${variable}=$CACHE{${variable}}")
        endif()
    endforeach()
    add_test(
        NAME packaging.consumer_builds_by_${way}
        COMMAND
            bash ${CMAKE_CURRENT_SOURCE_DIR}/check_consumer.sh ${way} ${PROJECT_SOURCE_DIR}
            ${PROJECT_BINARY_DIR} ${PROJECT_BINARY_DIR}-${way} ${Python3_EXECUTABLE} -G
            "${CMAKE_GENERATOR}" ${settings}
            "-DCMAKE_CXX_COMPILER_LAUNCHER=${CMAKE_CXX_COMPILER_LAUNCHER}")
    set_tests_properties(
        packaging.consumer_builds_by_${way} PROPERTIES LABELS packaging PROCESSORS 2 TIMEOUT 900)
endfunction()

if(PARTITA_INSTALL)
    partita_add_packaging_test(find_package)
endif()
partita_add_packaging_test(add_subdirectory)

partita_start_long_tests_first()
