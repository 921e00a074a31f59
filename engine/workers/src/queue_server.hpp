#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <partita/trials/run.hpp>
#include <partita/workers/event_log.hpp>
#include <partita/workers/messages.hpp>
#include <partita/workers/worker.hpp>

/// The protocol between a trial_queue and its workers.
namespace partita::engine {

/// The reply is a single_reply, or the frames of traced_frames.hpp.
struct single_order {
    partita::schedule schedule;
    wanted contents = wanted::verdict;
    bool is_traced = false;
    std::uint64_t number = 0;          ///< counts the trials of a search
    std::uint32_t sentinel_every = 0;  ///< 0: it does not run twice
};
PARTITA_MESSAGE(single_order, schedule, contents, is_traced, number, sentinel_every)

struct single_reply {
    trial_report report;
    std::vector<std::pair<site_id, std::string>> labels{};  ///< of sites not yet reported
    bool has_leak = false;                                  ///< its second run differed
    bool has_pauses = false;  ///< the worker has processes of its own; see paused_setups.hpp
};
PARTITA_MESSAGE(single_reply, report, labels, has_leak, has_pauses)

/// A second run starts cold. The longer the set-up is next to the rest of a trial, the fewer trials
/// have one, so that they take about the same share of the search.
[[nodiscard]] bool is_sentinel(const single_order&, const trial_report&);

/// Runs trials in a worker until the parent closes the pipe.
void serve_queue(local_runner&, shared_log&, const pipe_end&, heartbeat&);

}  // namespace partita::engine
