# Mistakes in a user's source that must not compile, and what the compiler says of them.
function(partita_refuses mistake sentence)
    string(TOLOWER ${mistake} name)
    add_test(
        NAME mistakes.${name}
        COMMAND
            ${CMAKE_CXX_COMPILER} -std=c++20 -fsyntax-only -D${mistake}
            -I${PROJECT_SOURCE_DIR}/runtime/include -I${PROJECT_SOURCE_DIR}/text/include
            -I${PROJECT_SOURCE_DIR}/runtime/messages/include
            ${CMAKE_CURRENT_SOURCE_DIR}/mistakes.cpp)
    set_tests_properties(
        mistakes.${name} PROPERTIES LABELS mistakes PASS_REGULAR_EXPRESSION ${sentence})
endfunction()

partita_refuses(FORGETS_A_FIELD "decomposes into 2 elements")
partita_refuses(NAMES_NO_FIELD "PARTITA_MESSAGE names every field of its struct")
partita_refuses(SENDS_A_POINTER "a pointer means nothing on another node")
partita_refuses(SENDS_WHAT_IS_NOT_DESCRIBED "a struct needs its PARTITA_MESSAGE")
partita_refuses(ACCEPTS_LESS_THAN_IT_HEARS "a message that is not listed in `accepts`")
partita_refuses(SERVES_LESS_THAN_IT_HEARS "takes a message that is not listed in `calls`")
