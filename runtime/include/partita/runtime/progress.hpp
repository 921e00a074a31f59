#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

namespace partita {

/// If set, it is incremented before each event, each property and each request of a program, so
/// that a watchdog in another process can tell a slow trial from a handler that does not return. No
/// trial reads it.
inline std::atomic<std::uint64_t>* progress_counter = nullptr;

/// The real processor time after which a program that makes no system call is a hang.
inline std::chrono::milliseconds program_hang_time{10'000};

inline void count_progress() {
    if (progress_counter == nullptr) return;
    progress_counter->store(progress_counter->load(std::memory_order_relaxed) + 1,
                            std::memory_order_relaxed);
}

}  // namespace partita
