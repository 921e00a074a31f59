#pragma once

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include <partita/runtime/context.hpp>
#include <partita/runtime/message.hpp>

namespace partita::raft {

using term_number = std::uint64_t;  ///< from 1; 0 = before the first election
using log_index = std::uint64_t;    ///< from 1; 0 = before the first entry
using configuration = std::set<node_id>;

/// A register operation. Its sender is a session of one request, so duplicates are applied only
/// once (thesis, 6.3).
enum class request_kind : std::uint8_t { read, write, append };
struct request {
    actor_id client;
    request_kind kind = request_kind::read;
    std::string key;
    std::string value;
    bool operator==(const request&) const = default;
};
PARTITA_MESSAGE(request, client, kind, key, value)

enum class entry_kind : std::uint8_t { nothing, request, members };
/// One entry of the log. Depending on `kind`, it changes the registers or the configuration.
struct entry {
    term_number term = 0;
    entry_kind kind = entry_kind::nothing;
    raft::request request;
    configuration members;
    bool operator==(const entry&) const = default;
};
PARTITA_MESSAGE(entry, term, kind, request, members)

/// The entries of one server, from index 1. Never compacted, because trials are short.
class log {
   public:
    log() = default;
    explicit log(std::vector<entry> entries) : entries_(std::move(entries)) {}

    [[nodiscard]] log_index last() const { return entries_.size(); }
    [[nodiscard]] const std::vector<entry>& entries() const { return entries_; }
    /// Requires: 1 <= index <= last().
    [[nodiscard]] const entry& at(log_index index) const { return entries_[index - 1]; }
    /// Returns 0 if there is no such entry.
    [[nodiscard]] term_number term_at(log_index index) const {
        return index == 0 || index > last() ? 0 : entries_[index - 1].term;
    }
    [[nodiscard]] term_number last_term() const { return term_at(last()); }
    /// Returns true if the entry has this term, so that the prefixes match (log matching property).
    [[nodiscard]] bool matches(log_index index, term_number term) const {
        return index <= last() && term_at(index) == term;
    }
    /// Returns the index of the last configuration entry at or before `limit`, or 0.
    [[nodiscard]] log_index members_before(log_index limit) const {
        log_index index = std::min(limit, last());
        while (index > 0 && entries_[index - 1].kind != entry_kind::members) --index;
        return index;
    }

    void append(entry item) { entries_.push_back(std::move(item)); }
    /// Removes the entry at `index` and all later ones.
    void cut(log_index index) { entries_.resize(index - 1); }

   private:
    std::vector<entry> entries_;
};

/// The end of a log. Ordered by term, then by length (paper, 5.4.1).
struct log_end {
    term_number term = 0;
    log_index index = 0;
    auto operator<=>(const log_end&) const = default;
};
PARTITA_MESSAGE(log_end, term, index)
[[nodiscard]] inline log_end end_of(const log& log) { return {log.last_term(), log.last()}; }

/// A server's persistent state other than its log.
struct ballot {
    term_number term = 0;
    node_id voted_for;
    bool operator==(const ballot&) const = default;
};
PARTITA_MESSAGE(ballot, term, voted_for)

}  // namespace partita::raft
