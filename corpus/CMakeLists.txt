partita_add_library(
    corpus COLD PUBLIC partita::schedules PRIVATE SQLite::SQLite3 OpenSSL::Crypto)
