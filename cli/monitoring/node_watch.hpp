#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <partita/sim/trace.hpp>

namespace partita::cli {

/// Observes a running node. Optionally stores its trace and counts traffic and drops. Prints
/// application failures immediately, and knows which handler each thread runs. Thread-safe.
class node_watch final : public observer {
   public:
    /// The overhead is negligible if both flags are false.
    node_watch(std::size_t threads, bool stores_trace, bool counts_traffic)
        : stores_trace_(stores_trace), counts_traffic_(counts_traffic), threads_(threads) {}

    /// The ids increase on each thread.
    event_id record(const trace_event&) override;
    /// Returns the stored trace.
    [[nodiscard]] std::string text();

    struct traffic {
        std::uint64_t messages = 0;
        std::uint64_t bytes = 0;  ///< of their payloads
    };
    struct totals {
        std::map<std::string, traffic> sent;         ///< by channel; the unnamed one is `default`
        std::map<std::string, traffic> received;     ///< by channel
        std::map<std::string, std::uint64_t> drops;  ///< by reason
    };
    [[nodiscard]] totals current_totals();

    /// The event with which the thread's latest handler began.
    [[nodiscard]] event_id current_handler(std::size_t thread) const {
        return {threads_.at(thread).handler};
    }
    /// `in actor 'worker', which handles order`.
    [[nodiscard]] std::string handler_text(std::size_t thread);
    /// Call it on that thread, between handlers.
    void forget_handler(std::size_t thread) { threads_.at(thread).actor = 0; }

   private:
    /// Bounds on the memory of a long-running node.
    static constexpr std::uint64_t events_max = 1'000'000;
    static constexpr std::size_t reasons_max = 100;

    /// Written by one thread, on a cache line of its own. Actors are given by actor_id::local.
    struct alignas(64) thread_activity {
        std::atomic<std::uint64_t> handler = 0;
        std::atomic<std::uint64_t> actor = 0;
        std::atomic<std::uint64_t> child = 0;  ///< the last actor that the handler has started
        std::atomic<const message_type*> type = nullptr;
        std::atomic<bool> is_starting = false;
        std::mutex mutex;  ///< guards `names`
        std::map<std::uint64_t, std::string> names;

        [[nodiscard]] std::string name_of(std::uint64_t local);
        [[nodiscard]] std::string text();
    };

    [[nodiscard]] bool is_of_actor(const trace_event&) const;
    void follow(const trace_event&, event_id);
    [[nodiscard]] std::string place_of_failure(const trace_event&);
    [[nodiscard]] event_id store(const trace_event&);
    void count(const trace_event&);

    const bool stores_trace_;
    const bool counts_traffic_;
    std::vector<thread_activity> threads_;
    std::mutex mutex_;                      // guards what follows
    std::optional<time_point> start_time_;  // time of the first event
    trace trace_;
    std::uint64_t discarded_ = 0;
    totals totals_;
};

}  // namespace partita::cli
