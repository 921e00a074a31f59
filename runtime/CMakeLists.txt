add_subdirectory(messages)
partita_add_library(actors PUBLIC partita::messages PRIVATE Boost::context Threads::Threads)
# A large frame touches each of its pages in turn, so that it cannot skip the guard of a fiber's
# stack. That must hold in users' code too. Before version 18, clang does it only on x86-64.
set(is_old_clang $<AND:$<CXX_COMPILER_ID:Clang>,$<VERSION_LESS:$<CXX_COMPILER_VERSION>,18>>)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
    set(is_old_clang 0)
endif()
target_compile_options(partita_actors PUBLIC $<$<NOT:${is_old_clang}>:-fstack-clash-protection>)
add_subdirectory(sockets)
partita_add_bundle(runtime actors sockets)
add_subdirectory(discovery)
add_subdirectory(sqlite)
