#pragma once

#include <chrono>
#include <filesystem>
#include <span>

#include "database.hpp"
#include "schema.hpp"

namespace partita::detail::store {

/// How to open a corpus file. Tests supply their own migrations.
struct open_request {
    std::filesystem::path path;
    bool write = false;
    std::chrono::milliseconds busy_timeout{5'000};
    std::span<const migration> schema = corpus_migrations();
};

/// Opens and checks a corpus with the newest schema. With `write`, creates it if missing. On error,
/// the file is unchanged or still missing.
[[nodiscard]] result<database> open_corpus_file(const open_request&);

}  // namespace partita::detail::store
