#include "schema.hpp"

#include <array>

#include <partita/corpus/corpus.hpp>

namespace partita::detail::store {
namespace {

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

std::string set_identity(int version) {
    return "PRAGMA application_id = " + std::to_string(corpus_application_id) +
           "; PRAGMA user_version = " + std::to_string(version) + ";";
}

}  // namespace

std::span<const migration> corpus_migrations() { return migrations; }

result<int> schema_version(const database& file, std::span<const migration> chain) {
    const auto application = file.integer("PRAGMA application_id");
    const auto version = file.integer("PRAGMA user_version");
    const auto tables = file.integer("SELECT count(*) FROM sqlite_schema");
    for (const auto* value : {&application, &version, &tables}) {
        if (!*value) {
            return tl::unexpected(value->error());
        }
    }
    if (*application == 0 && *tables == 0) {
        return 0;
    }
    if (*application != corpus_application_id) {
        return file.failure(error_code::bad_input, "a SQLite database, but not a corpus");
    }
    if (*version < 1 || *tables == 0) {
        return file.failure(error_code::bad_input, "damaged: a corpus without a schema");
    }
    if (*version > chain.back().version) {
        return file.failure(error_code::unsupported, "has schema version " +
                                                         std::to_string(*version) +
                                                         ", and this build reads versions up to " +
                                                         std::to_string(chain.back().version));
    }
    return static_cast<int>(*version);
}

result<void> migrate(const database& file, std::span<const migration> chain) {
    return transact(file, lock_mode::exclusive, [&] {
        // Check again: the previous lock holder may have migrated the file.
        return schema_version(file, chain).and_then([&](int version) {
            std::string statements;
            for (const migration& step : chain) {
                if (step.version > version)
                    statements.append(step.statements)
                        .append("\n;")
                        .append(set_identity(step.version));
            }
            return file.execute(statements);
        });
    });
}

}  // namespace partita::detail::store
