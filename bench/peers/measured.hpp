#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdio>
#include <utility>
#include <vector>

#include "command.hpp"

/// Client output: one line of key=value pairs per repetition. bench/sockets/figures.py parses it.
namespace partita::bench {

using bench_clock = std::chrono::steady_clock;
using nanoseconds = std::chrono::nanoseconds;

/// The pause between pings, and how long bulk transfers run before the first ping.
inline constexpr std::chrono::milliseconds think_time{1};
inline constexpr std::chrono::milliseconds bulk_warmup{200};
inline constexpr std::size_t ping_bytes = 64;

/// Round-trip times of one repetition.
class latencies {
   public:
    void reserve(std::size_t capacity) { samples_.reserve(capacity); }
    void add(nanoseconds sample) { samples_.push_back(sample); }
    void add_all(const latencies& other) {
        samples_.insert(samples_.end(), other.samples_.begin(), other.samples_.end());
    }
    [[nodiscard]] std::size_t size() const { return samples_.size(); }
    void sort() { std::sort(samples_.begin(), samples_.end()); }

    /// Returns the nearest-rank percentile, or 0 if there are no samples. Requires: sort() was
    /// called after the last add().
    [[nodiscard]] double percentile_us(std::size_t percent) const {
        if (samples_.empty()) return 0;
        const std::size_t rank = (samples_.size() * percent + 99) / 100;
        return static_cast<double>(samples_[std::max<std::size_t>(rank, 1) - 1].count()) / 1e3;
    }

   private:
    std::vector<nanoseconds> samples_;
};

inline double to_seconds(nanoseconds elapsed) {
    return std::chrono::duration<double>(elapsed).count();
}

/// Prints one repetition of a closed-loop workload that took the time `total`.
inline void print_requests(const char* mode, const char* peer, const command& arguments,
                           nanoseconds total, latencies round_trips) {
    round_trips.sort();
    const auto messages = static_cast<double>(arguments.actors * arguments.count);
    const double rate = messages / to_seconds(total);
    std::printf(
        "mode=%s peer=%s n=%zu payload=%zu count=%zu total_ms=%.3f msgs_per_s=%.1f "
        "mb_per_s=%.3f p50_us=%.1f p99_us=%.1f max_us=%.1f\n",
        mode, peer, arguments.actors, arguments.payload_bytes, arguments.count,
        to_seconds(total) * 1e3, rate, rate * static_cast<double>(arguments.payload_bytes) / 1e6,
        round_trips.percentile_us(50), round_trips.percentile_us(99),
        round_trips.percentile_us(100));
    std::fflush(stdout);
}

inline void print_echo(const char* peer, const command& arguments, nanoseconds total,
                       latencies round_trips) {
    print_requests("echo", peer, arguments, total, std::move(round_trips));
}

/// Prints one head-of-line repetition. `acknowledged` is the number of bulk messages that were
/// acknowledged during `total`.
inline void print_hol(const char* peer, const command& arguments, nanoseconds total,
                      latencies pings, std::size_t acknowledged) {
    pings.sort();
    const auto bulk_bytes = static_cast<double>(acknowledged * arguments.payload_bytes);
    std::printf(
        "mode=hol peer=%s n=%zu payload=%zu count=%zu total_ms=%.3f pings=%zu p50_us=%.1f "
        "p99_us=%.1f max_us=%.1f bulk_mb_per_s=%.3f\n",
        peer, arguments.actors, arguments.payload_bytes, arguments.count, to_seconds(total) * 1e3,
        pings.size(), pings.percentile_us(50), pings.percentile_us(99), pings.percentile_us(100),
        bulk_bytes / to_seconds(total) / 1e6);
    std::fflush(stdout);
}

inline void print_pingpong(const char* peer, const command& arguments, nanoseconds total) {
    std::printf("mode=pingpong peer=%s count=%zu total_ms=%.3f ns_per_message=%.2f\n", peer,
                arguments.count, to_seconds(total) * 1e3,
                to_seconds(total) * 1e9 / static_cast<double>(arguments.count));
    std::fflush(stdout);
}

}  // namespace partita::bench
