#pragma once

#include <atomic>
#include <cstdint>
#include <new>
#include <stdexcept>
#include <string>
#include <string_view>

/// What a trial needs from the real computer. If the computer refuses it, the trial has no result:
/// run() throws, and a worker ends so that its parent can repeat the trial.
namespace partita::detail {

/// Set in a worker. It does not return.
inline void (*shortage_handler)(std::string_view cause) = nullptr;

struct shortage_record {
    std::uint64_t count = 0;
    std::string last_cause;
};
inline thread_local shortage_record shortages;

/// The computer has refused a process, a descriptor or memory. `cause` includes the remedy.
inline void report_shortage(std::string_view cause) {
    if (shortage_handler != nullptr) shortage_handler(cause);
    ++shortages.count;
    shortages.last_cause = cause;
}

/// If set, it throws an exception that ends a search as a signal does.
inline void (*work_stopper)(const std::string& cause) = nullptr;

/// Call after a trial that has reported a shortage.
[[noreturn]] inline void throw_last_shortage() {
    if (work_stopper != nullptr) work_stopper(shortages.last_cause);
    throw std::runtime_error(shortages.last_cause);
}

/// Fails as `new` does, for memory from malloc() or mmap().
[[noreturn]] inline void fail_allocation() {
    if (const std::new_handler handler = std::get_new_handler()) handler();
    throw std::bad_alloc();
}

/// If set, the watchdog reads it to learn which other processes work for the trial.
inline std::atomic<int>* awaited_process = nullptr;

/// Call before waiting for this real process, or for the group of that number.
inline void expect_process(int number) {
    if (awaited_process != nullptr) awaited_process->store(number, std::memory_order_relaxed);
}

/// If set, it returns whether a trial outside a worker must end because of a signal.
inline bool (*abandonment_check)() = nullptr;

[[nodiscard]] inline bool is_trial_abandoned() {
    return abandonment_check != nullptr && abandonment_check();
}

}  // namespace partita::detail
