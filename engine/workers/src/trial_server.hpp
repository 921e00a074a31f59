#pragma once

#include <cstdint>
#include <functional>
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
};
PARTITA_MESSAGE(work_order, first, count, sentinel_every)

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

/// Publishes the hash of the trace so far after every event, for a trial that does not return.
class hash_publisher final : public observer {
   public:
    explicit hash_publisher(heartbeat& pulse) : pulse_(pulse) { publish(); }
    event_id record(const trace_event& event) override {
        const event_id id = trace_.append(event);
        publish();
        return id;
    }
    void discard_events() override { trace_ = trace(trace_detail::notes); }

   private:
    void publish() { pulse_.trace_hash.store(trace_.hash(), std::memory_order_relaxed); }

    heartbeat& pulse_;
    trace trace_{trace_detail::notes};
};

/// Runs a trial under another layout of the heap, and returns whether it is the same run.
[[nodiscard]] bool repeats_alike(std::uint64_t number, const trial_report& first,
                                 const std::function<trial_report()>& repeat);

/// Whether the result of such a repetition says anything. Where a hang is noticed depends on real
/// time. A survey is slow to repeat, and may differ from an ordinary trial of its schedule.
[[nodiscard]] bool is_worth_repeating(wanted, const trial_report&);

/// Runs chunks in a worker until the parent closes the pipe.
void serve_trials(local_runner&, const pipe_end&, heartbeat&);

}  // namespace partita::engine
