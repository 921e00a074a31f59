#pragma once

#include <span>

#include "database.hpp"

namespace partita::detail::store {

/// The statements that migrate the previous schema to `version`.
struct migration {
    int version = 0;
    const char* statements = "";
};

/// The migrations from an empty file (version 0) to corpus_schema_version. Append only: existing
/// files depend on released migrations.
[[nodiscard]] std::span<const migration> corpus_migrations();

/// Returns true for a corpus, and false for a database with neither tables nor an application_id.
/// Throws bad_input for any other.
bool has_corpus_id(const database&);

/// Returns the schema version, or 0 for a file without tables. Throws unsupported for a version
/// newer than the last of `chain`. Requires: a transaction, so that all queries see one snapshot.
[[nodiscard]] int schema_version(const database&, std::span<const migration> chain);

/// Applies the missing migrations in one transaction. On error, the file is unchanged.
void migrate(const database&, std::span<const migration> chain);

}  // namespace partita::detail::store
