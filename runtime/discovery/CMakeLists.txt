partita_add_library(
    discovery COLD PUBLIC partita::runtime PRIVATE PkgConfig::libcares CURL::libcurl)
