add_subdirectory(messages)
partita_add_library(actors PUBLIC partita::messages PRIVATE Boost::context Threads::Threads)
add_subdirectory(sockets)
partita_add_bundle(runtime actors sockets)
