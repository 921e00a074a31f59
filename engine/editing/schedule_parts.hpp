#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include <partita/runtime/ids.hpp>
#include <partita/schedules/trial.hpp>

namespace partita::detail {

/// The `latency` of some random schedules. It reorders messages sent at about the same time.
inline constexpr std::string_view jittering_latency = "uniform:100us..2ms";

[[nodiscard]] duration longest_wait(const schedule&);

/// Returns the labels that a message may wait for: messages to and timers at its destination, after
/// it was sent.
[[nodiscard]] std::vector<std::string_view> events_after(std::string_view message,
                                                         const label_list& sites);

template <typename T>
auto iterator_at(std::vector<T>& items, std::size_t index) {
    return items.begin() + static_cast<std::ptrdiff_t>(index);
}

}  // namespace partita::detail
