partita_add_library(
    discovery COLD PUBLIC partita::runtime PRIVATE PkgConfig::libcares CURL::libcurl)
# What replaces the deprecated functions is missing from c-ares 1.18, which Debian 12 has.
target_compile_definitions(partita_discovery PRIVATE CARES_NO_DEPRECATED)
