#pragma once

#include <chrono>
#include <cstddef>
#include <filesystem>
#include <memory>
#include <string_view>
#include <vector>

#include <partita/corpus/counterexample.hpp>

namespace partita {

/// How a corpus is opened.
struct corpus_options {
    /// How long a call waits for another process's lock before it returns unavailable.
    std::chrono::milliseconds busy_timeout{5'000};
};

/// The store of counterexamples: one SQLite file (WAL) with a versioned schema, migrated on open.
/// Every change is one transaction, durable against kill -9 and power loss when the call returns.
/// Several processes may share a file; a writer waits up to `busy_timeout` for another. An object
/// may be used by one thread at a time, and only in the process that opened it: after a fork, the
/// child must open its own. Errors name the file and the problem: not a database, truncated or
/// damaged, a newer schema, locked, read-only, no space left. A failed open neither changes nor
/// creates a file.
class corpus {
   public:
    enum class access { read, write };

    /// Opens the file. If it is missing or empty, access::write creates it and access::read returns
    /// not_found. If its schema is older, access::write migrates it and access::read returns
    /// unsupported. Both return unsupported for a newer schema.
    [[nodiscard]] static result<corpus> open(const std::filesystem::path&, access,
                                             const corpus_options& = {});

    /// Adds a counterexample. Returns false if the id exists; its status and provenance are kept.
    /// Returns bad_input if the id does not match the content, the verdict is `holds`, or the
    /// schedule exceeds the default parse_bounds.
    [[nodiscard]] result<bool> add(const counterexample&);
    /// Returns all entries, sorted by id. A damaged entry fails the call or, if `damaged` is not
    /// null, is reported there and skipped.
    [[nodiscard]] result<std::vector<counterexample>> list(
        std::vector<error>* damaged = nullptr) const;
    /// Returns the entry whose id begins with `prefix` (at least 4 digits). Errors: not_found,
    /// conflict (lists the candidates), bad_input for an invalid prefix.
    [[nodiscard]] result<counterexample> find(std::string_view prefix) const;
    /// Removes the entry with this full id, or returns not_found.
    [[nodiscard]] result<void> remove(std::string_view id);
    /// Removes the entry with this full id if it exists, and adds the other, in one transaction.
    [[nodiscard]] result<void> replace(std::string_view id, const counterexample&);
    /// Sets the status of the entry with this full id, or returns not_found.
    [[nodiscard]] result<void> set_status(std::string_view id, counterexample_status);
    /// Likewise for the trace hash, which may differ between builds for the same failure.
    [[nodiscard]] result<void> set_trace_hash(std::string_view id, std::uint64_t hash);
    /// Merges another corpus in one transaction: commutative, associative and idempotent. Returns
    /// the number of new entries. For an id in both, keeps the metadata (provenance, explanation,
    /// trace hash) of the earlier finding; ties go to the smaller one, field by field. Statuses
    /// take precedence in this order: reproduces, stale, fixed, open. On error, nothing changes.
    [[nodiscard]] result<std::size_t> merge(const std::filesystem::path& other);

    corpus(corpus&&) noexcept;
    corpus& operator=(corpus&&) noexcept;
    ~corpus();

   private:
    struct connection;
    explicit corpus(std::unique_ptr<connection>);
    std::unique_ptr<connection> connection_;
};

/// The newest schema version this build reads and writes.
inline constexpr int corpus_schema_version = 1;

}  // namespace partita
