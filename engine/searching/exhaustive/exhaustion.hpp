#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include <engine/searching/exhaustive/divergence.hpp>
#include <engine/searching/search.hpp>
#include <partita/schedules/search.hpp>

/// The source of all trials within a bound.
namespace partita::engine {

enum class search_space : std::uint8_t { dynamic, fixed, sampled, worklist };

/// See resumable_runner.
struct resume_options {
    std::string file;
    std::string identity;
    std::filesystem::path project;
};

struct exhaustive_options {
    search_space space = search_space::dynamic;
    exhaust_options bounds{};
    fault_plan offered{};
    bool expects_faults = false;      ///< see facts_of()
    bool counts_as_original = false;  ///< see worklist_options
    /// Which findings of a part are minimal is known only when it ends.
    bool stores_at_end = false;
    std::optional<resume_options> resume{};
};

struct worklist_certificate : certificate {};
PARTITA_PARTIAL_MESSAGE(worklist_certificate, schedules, passed, failed, pruned)

/// Worklist results with the corrected and the original causality check; see worklist_options.
struct worklist_counts {
    worklist_certificate corrected;
    worklist_certificate original;
};
PARTITA_MESSAGE(worklist_counts, corrected, original)

/// What only an exhaustive search has to report.
struct exhaustive_counts {
    certificate found{};
    std::optional<search_defect> defect{};
    std::optional<worklist_counts> variants{};
    std::vector<schedule> minimal{};  ///< those of `found`
    /// The kinds of events (`receive commit`) at which it could have crashed a node, but never did.
    std::vector<std::string> never_crashed{};
    flattened<power_loss_report> power_loss{};  ///< of the first minimal schedule
    assertion_counts assertions{};
    double search_seconds = 0;  ///< without the time for verifying and storing findings
    double trials_per_second = 0;
};

/// Its bugs are the findings of its store.
struct exhaustion : search_result, exhaustive_counts {};

/// A fault can stop an `open`, so that its `close` must not run. Returns the subject with
/// `preconditions=on` if that can happen, unless its workload breaks a precondition anyway.
[[nodiscard]] subject with_preconditions(subject, const isolation_options&);

/// search() with that source. Requires: the request has a store.
[[nodiscard]] exhaustion search_exhaustively(const search_request&, const exhaustive_options&);

}  // namespace partita::engine
