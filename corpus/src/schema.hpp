#pragma once

#include <cstdint>
#include <span>

#include "database.hpp"

namespace partita::detail::store {

/// SQLite's application_id of every corpus: "Prtt". `file` and `sqlite3` show it, and open rejects
/// other databases.
inline constexpr std::int32_t corpus_application_id = 0x50727474;

/// The statements that migrate the previous schema to `version`.
struct migration {
    int version = 0;
    const char* statements = "";
};

/// The migrations from an empty file (version 0) to corpus_schema_version. Append only: existing
/// files depend on released migrations.
[[nodiscard]] std::span<const migration> corpus_migrations();

/// Returns the schema version, or 0 for a file without tables. Errors: bad_input for a database
/// that is not a corpus, unsupported for a version newer than the last of `chain`. Requires: a
/// transaction, so that all queries see one snapshot.
[[nodiscard]] result<int> schema_version(const database&, std::span<const migration> chain);

/// Applies the missing migrations in one transaction. On error, the file is unchanged.
[[nodiscard]] result<void> migrate(const database&, std::span<const migration> chain);

}  // namespace partita::detail::store
