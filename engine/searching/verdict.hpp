#pragma once

#include <cstdint>
#include <optional>

#include <engine/replaying/replaying.hpp>
#include <partita/schedules/search.hpp>
#include <partita/schedules/trial.hpp>
#include <partita/workers/cli_names.hpp>

/// The verdict of a search, whichever command has started it.
namespace partita::engine {

/// All that the verdict depends on. Those of tests, of campaign units and of replays add up.
struct search_facts {
    std::uint64_t failures = 0;      ///< that have been confirmed, and have no excuse
    std::uint64_t inconclusive = 0;  ///< trials without an excuse
    /// A failure that could not be confirmed.
    std::optional<violation> doubt{};
    /// Why too little was tested for the search to hold.
    std::optional<violation> lack{};
    bool is_interrupted = false;
    bool is_nondeterministic = false;

    void add(const search_facts&);
};

struct conclusion {
    partita::verdict verdict = partita::verdict::holds;
    /// Why it is inconclusive, unless inconclusive trials or an interruption explain that.
    std::optional<violation> reason{};
    bool is_nondeterministic = false;  ///< it is then inconclusive
};

/// One inconclusive trial is enough to make a search inconclusive: it may be the one that fails.
[[nodiscard]] conclusion conclude(const search_facts&);

/// A replay that is stale could not have failed, so it lacks what a fix needs.
[[nodiscard]] search_facts facts_of(const replayed&);

/// Whether a search has ended with the undisturbed trial alone, because no site offered a fault
/// that could act. Orders that were compared as commuting count as tried.
[[nodiscard]] bool has_no_fault(const certificate&);

/// An exhaustive search holds only if it ran to its end, decided every trial, and injected a fault
/// if the user has asked for some.
[[nodiscard]] search_facts facts_of(const certificate&, bool expects_faults);

}  // namespace partita::engine
