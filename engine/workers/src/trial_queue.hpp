#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <partita/workers/event_log.hpp>
#include <partita/workers/isolation.hpp>
#include <partita/workers/memory_gate.hpp>
#include <partita/workers/process_pool.hpp>

#include "queue_server.hpp"

namespace partita::engine {

/// Runs slow trials one by one. The caller awaits one at a time, and idle workers take those that
/// it expects.
class trial_queue final : public trial_lookahead {
   public:
    struct worker_slot;

    struct entry {
        entry() = default;
        entry(const entry&) = delete;
        entry& operator=(const entry&) = delete;
        /// Ends its worker if that has much left to do.
        ~entry();

        single_order order;
        urgency rank = urgency::in_turn;
        bool has_ended = false;
        outcome result;                   ///< only a report, unless it is traced
        std::optional<worker_end> death;  ///< of its worker; `result` is then incomplete
        std::string crash_source;         ///< of that death, if it is traced
        bool has_leak = false;
        bool is_taken = false;  ///< the caller has moved `result` away, so it serves no other call
        // These belong to the queue.
        std::weak_ptr<worker_slot> worker;  ///< while it runs
        bool is_retried = false;
        unsigned attempts = 0;  ///< see prepare_repetition()
        std::size_t reply_bytes = 0;
    };

    /// The workers are forks with a copy of the runner, which must outlive this.
    trial_queue(const application&, local_runner&, const isolation_options&);
    trial_queue(const trial_queue&) = delete;
    trial_queue& operator=(const trial_queue&) = delete;
    ~trial_queue();

    [[nodiscard]] expected_trial expect(const schedule&, wanted, urgency) override;
    [[nodiscard]] expected_trial expect_traced(const schedule&) override;
    [[nodiscard]] std::size_t workers() const override { return options_.jobs; }
    [[nodiscard]] std::size_t candidates_max() const override;

    /// Whether the memory suffices for one more trial than there are jobs.
    [[nodiscard]] bool has_spare_memory() const { return memory_.admits(options_.jobs); }
    [[nodiscard]] bool is_expected(const schedule&, wanted) const;
    /// Returns the trial once it has ended. `check` is called while it waits, and may throw.
    [[nodiscard]] std::shared_ptr<entry> await(const schedule&, wanted, bool is_traced,
                                               const std::function<void()>& check);

   private:
    using clock = std::chrono::steady_clock;

    [[nodiscard]] std::shared_ptr<entry> find(const schedule&, wanted, bool is_traced) const;
    [[nodiscard]] std::shared_ptr<entry> add(const schedule&, wanted, bool is_traced, urgency);
    [[nodiscard]] std::size_t running() const;
    /// The trials that idle workers should take, the most urgent first.
    [[nodiscard]] std::vector<std::shared_ptr<entry>> due_entries(bool with_candidates);
    void dispatch(const std::shared_ptr<entry>& awaited);
    /// Returns false if no worker is idle, or none can be started while others run.
    bool assign(const std::shared_ptr<entry>&);
    void dismiss_surplus();
    void start(const std::shared_ptr<worker_slot>&);
    void take_frame(worker_slot&, frame_reader);
    void take_end(const std::shared_ptr<worker_slot>&, const worker_end&, const heartbeat&);

    bool shares_worker_;
    local_runner& local_;
    isolation_options options_;
    std::size_t jobs_max_ = options_.jobs;  // lower after shortages
    unsigned failed_starts_ = 0;            // in a row, of the only worker
    process_pool pool_;
    std::vector<std::shared_ptr<worker_slot>> slots_;
    std::list<std::weak_ptr<entry>> entries_;  // in the order of their first expectation
    memory_gate memory_;
    mutable std::size_t processors_ = 0;  // 0 until it is needed
    std::uint64_t numbered_ = 0;          // the trials that were first expected in their turn
    clock::duration trial_time_{0};       // an estimate
};

}  // namespace partita::engine
