partita_add_library(
    sockets
    PUBLIC partita::actors
    PRIVATE OpenSSL::SSL OpenSSL::Crypto PkgConfig::libzstd PkgConfig::libxxhash Threads::Threads
    PRIVATE_HEADERS Boost::headers)
