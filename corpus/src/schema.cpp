#include "schema.hpp"

#include <array>

#include <partita/corpus/corpus.hpp>

namespace partita::detail::store {
namespace {

/// SQLite's application_id of every corpus: "Prtt". `file` and `sqlite3` show it.
constexpr std::int32_t corpus_application_id = 0x50727474;

// Unsigned 64-bit values are hexadecimal text because SQLite's integers are signed. STRICT avoids a
// type check on every read.
constexpr std::array<migration, 1> migrations{{
    {1, R"(
        CREATE TABLE counterexamples (
            id TEXT PRIMARY KEY NOT NULL CHECK (length(id) = 64),
            application TEXT NOT NULL,
            property TEXT NOT NULL,
            kind TEXT NOT NULL,
            explanation TEXT NOT NULL,
            verdict TEXT NOT NULL,
            schedule TEXT NOT NULL,
            trace_hash TEXT NOT NULL CHECK (length(trace_hash) = 16),
            signature TEXT NOT NULL,
            strategy TEXT NOT NULL,
            seed TEXT NOT NULL,
            build TEXT NOT NULL,
            found_at TEXT NOT NULL,
            status TEXT NOT NULL
        ) STRICT;
        CREATE INDEX counterexamples_by_signature ON counterexamples (signature);
    )"},
}};
static_assert(migrations.back().version == corpus_schema_version);

bool has_tables(const database& file) {
    return file.integer("SELECT count(*) FROM sqlite_schema") != 0;
}

}  // namespace

std::span<const migration> corpus_migrations() { return migrations; }

bool has_corpus_id(const database& file) {
    const std::int64_t application = file.integer("PRAGMA application_id");
    if (application == corpus_application_id) return true;
    if (!has_tables(file) && application == 0) return false;
    file.refuse(error_code::bad_input, "a SQLite database, but not a corpus");
}

int schema_version(const database& file, std::span<const migration> chain) {
    if (!has_corpus_id(file)) return 0;
    const std::int64_t version = file.integer("PRAGMA user_version");
    if (!has_tables(file) || version < 1)
        file.refuse(error_code::bad_input, "damaged: a corpus without a schema");
    if (version <= chain.back().version) return static_cast<int>(version);
    file.refuse(error_code::unsupported, "has schema version " + std::to_string(version) +
                                             ", and this build reads versions up to " +
                                             std::to_string(chain.back().version));
}

void migrate(const database& file, std::span<const migration> chain) {
    const transaction change(file, lock_mode::exclusive);
    // Check again: the previous lock holder may have migrated the file.
    const int version = schema_version(file, chain);
    for (const migration& step : chain) {
        if (step.version <= version) continue;
        file.execute(step.statements);
        file.execute("PRAGMA application_id = " + std::to_string(corpus_application_id));
        file.execute("PRAGMA user_version = " + std::to_string(step.version));
    }
    change.commit();
}

}  // namespace partita::detail::store
