partita_add_library(images COLD PUBLIC partita::text PRIVATE PkgConfig::libarchive OpenSSL::Crypto)
