# The conformance tests: one static program that must pass on Linux and simulated.
file(GLOB sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cpp)
file(GLOB headers CONFIGURE_DEPENDS *.hpp)

# Not a target of this build, because it must not have sanitizers. Most of the time for one source
# goes into the headers of GoogleTest, so several sources form one unit.
set(sources_per_unit 10)
list(LENGTH sources count)
math(EXPR last "${count} - 1")
get_target_property(gtest_flags GTest::gtest INTERFACE_INCLUDE_DIRECTORIES)
list(TRANSFORM gtest_flags PREPEND -idirafter)
set(objects "")
foreach(first RANGE 0 ${last} ${sources_per_unit})
    list(SUBLIST sources ${first} ${sources_per_unit} members)
    list(TRANSFORM members REPLACE ".+" "#include <\\0>\n" OUTPUT_VARIABLE lines)
    list(JOIN lines "" text)
    set(unit ${CMAKE_CURRENT_BINARY_DIR}/unit_${first}.cpp)
    file(GENERATE OUTPUT ${unit} CONTENT "${text}")
    add_custom_command(
        OUTPUT unit_${first}.o DEPENDS ${unit} ${members} ${headers} VERBATIM
        COMMAND ${CMAKE_CXX_COMPILER_LAUNCHER} ${CMAKE_CXX_COMPILER} -std=c++20 -O0
                -Wall -Wextra -Wshadow -Wconversion -I${CMAKE_CURRENT_SOURCE_DIR}
                ${gtest_flags} -c ${unit} -o unit_${first}.o)
    list(APPEND objects unit_${first}.o)
endforeach()
# GoogleTest refers to getaddrinfo for a flag that is not used here; a static link warns about it.
add_custom_command(
    OUTPUT calls DEPENDS ${objects} VERBATIM
    COMMAND ${CMAKE_CXX_COMPILER} -static ${objects} $<TARGET_FILE:GTest::gtest> -o calls
            -Wl,--wrap=getaddrinfo,--defsym=__wrap_getaddrinfo=abort)
add_custom_target(partita_conformance ALL DEPENDS calls)

# Never built: gives editors and clang-tidy a command for each source.
add_library(partita_conformance_sources OBJECT EXCLUDE_FROM_ALL ${sources})
target_compile_features(partita_conformance_sources PRIVATE cxx_std_20)
target_link_libraries(partita_conformance_sources PRIVATE GTest::gtest)

function(partita_add_conformance_test name selection)
    partita_add_script_test(
        calls.${name} check_conformance.py ${CMAKE_CURRENT_BINARY_DIR}/calls ${selection})
endfunction()

partita_add_conformance_test(on_linux Linux)
set_tests_properties(calls.on_linux PROPERTIES ENVIRONMENT_MODIFICATION "")
partita_add_conformance_test(table Table)
list(FILTER sources EXCLUDE REGEX "^main|support")
list(TRANSFORM sources REPLACE "\\.cpp$" "")
foreach(subject IN LISTS sources)
    partita_add_conformance_test(${subject} Simulated.test_${subject})
endforeach()

partita_start_long_tests_first()
