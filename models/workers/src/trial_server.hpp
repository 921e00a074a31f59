#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <partita/trials/run.hpp>

#include <partita/workers/messages.hpp>
#include <partita/workers/worker.hpp>

/// The protocol between a process_runner and its workers.
namespace partita::engine {

inline constexpr std::uint64_t no_trial = UINT64_MAX;

/// Header of a chunk, followed by `count` ordered_trial values.
struct work_order {
    std::uint64_t first = 0;  ///< trials are numbered across all batches
    std::uint32_t count = 0;
    std::uint32_t sentinel_every = 0;  ///< 0 = no trial is run twice
    /// Whether the first trial of a random search is exempt. It is the most expensive one where
    /// trials share their beginning, and the twin has it in its sample.
    bool spares_first = false;
};
PARTITA_MESSAGE(work_order, first, count, sentinel_every, spares_first)

struct ordered_trial {
    std::optional<schedule> base{};  ///< empty if the same as in the previous trial
    wanted what = wanted::verdict;
    decision_set decisions{};
};
PARTITA_MESSAGE(ordered_trial, base, what, decisions)

/// Header of the reply to all or part of a chunk, followed by `count` trial reports.
struct work_done {
    std::uint64_t first = 0;
    std::uint32_t count = 0;
    std::uint64_t elapsed_ns = 0;   ///< total for these trials
    std::uint64_t leak = no_trial;  ///< first trial that differed under another heap layout
    std::vector<std::pair<site_id, std::string>> labels{};  ///< of sites not yet reported
};
PARTITA_MESSAGE(work_done, first, count, elapsed_ns, leak, labels)

/// Returns the report of a trial that killed its worker or threw outside the runtime. Its hash is
/// that of the partial trace. Searches skip that hash for speed and use a digest of the violation
/// kind and the decisions, which does not depend on how far the trial got.
[[nodiscard]] trial_report lost_report(const trial_request&, violation, std::uint64_t trace_hash);

/// Runs chunks in a worker until the parent closes the pipe.
void serve_trials(local_runner&, const pipe_end&, heartbeat&);

}  // namespace partita::engine
