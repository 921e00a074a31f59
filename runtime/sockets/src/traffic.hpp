#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include <partita/runtime/ids.hpp>

// What a node measures about its messages, for readers on any thread.
namespace partita::detail {

/// Peer, channel hash and lane index.
using lane_key = std::tuple<node_id, std::uint64_t, std::uint32_t>;

/// A counter with one writing thread, which therefore needs no locked instruction. It wraps.
class thread_counter {
   public:
    void add(std::uint64_t count) { value_.store(value() + count, std::memory_order_relaxed); }
    [[nodiscard]] std::uint64_t value() const { return value_.load(std::memory_order_relaxed); }

   private:
    std::atomic<std::uint64_t> value_{0};
};

/// The weight of the unsent messages in each lane of one thread. Thread-safe.
class lane_gauges {
   public:
    /// `weight` must exist until remove().
    void add(const lane_key&, const std::atomic<std::uint64_t>& weight);
    void remove(const lane_key&);
    /// Returns 0 for an unknown lane.
    [[nodiscard]] std::uint64_t weight_in(const lane_key&) const;

   private:
    mutable std::mutex mutex_;
    std::map<lane_key, const std::atomic<std::uint64_t>*> weights_;
};

/// Counts lost messages by reason, and summarises them for the log. Thread-safe.
class loss_ledger {
   public:
    /// Returns true if no other loss awaits take_lines().
    bool add(std::string_view reason, const std::string& subject, std::uint64_t count);
    /// Returns a line for each reason that has had losses since the previous call.
    [[nodiscard]] std::vector<std::string> take_lines();
    [[nodiscard]] std::map<std::string, std::uint64_t> totals() const;

   private:
    struct entry {
        std::uint64_t total = 0;
        std::uint64_t unreported = 0;
        std::string subject;  // of the first unreported loss
        bool has_other_subjects = false;
    };
    mutable std::mutex mutex_;
    std::map<std::string, entry, std::less<>> entries_;
    bool has_unreported_ = false;
};

}  // namespace partita::detail
