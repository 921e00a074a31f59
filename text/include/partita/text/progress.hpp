#pragma once

#include <atomic>
#include <cstdint>

/// What a watchdog in another process learns of a trial. No trial reads it.
namespace partita {

/// If set, it is incremented before each event, each property and each request of a program, so
/// that the watchdog can tell a slow trial from a handler that does not return.
inline std::atomic<std::uint64_t>* progress_counter = nullptr;

namespace detail {

inline void add_to_progress(std::uint64_t amount) {
    if (progress_counter == nullptr) return;
    progress_counter->store(progress_counter->load(std::memory_order_relaxed) + amount,
                            std::memory_order_relaxed);
}

/// While one exists, Partita is running a check of its own, whose time says nothing about the
/// system under test. Such a check must have a bound, and must call no code of the user.
class unwatched_scope {
   public:
    /// The bits of the counter from this one on count the scopes.
    static constexpr std::uint64_t unit = std::uint64_t{1} << 48;

    unwatched_scope() { add_to_progress(unit); }
    unwatched_scope(const unwatched_scope&) : unwatched_scope() {}
    unwatched_scope& operator=(const unwatched_scope&) = default;
    ~unwatched_scope() { add_to_progress(1 - unit); }
};

}  // namespace detail

inline void count_progress() { detail::add_to_progress(1); }

}  // namespace partita
