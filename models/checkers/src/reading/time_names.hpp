#pragma once

#include <cstdint>
#include <string_view>

#include <partita/checkers/client_history.hpp>

/// What the name of an entry shows about time. Each test harness has its own names, so they are
/// taken apart into words instead of being listed.
namespace partita::detail {

enum class time_role : std::uint8_t {
    unrelated,
    instant,  ///< of an event: `time_ms`, `ts`
    start,    ///< of an operation: `start_ms`, `invokedAt`, `t0`
    end       ///< of an operation: `end_ms`, `response_time`, `t1`
};

struct time_name {
    time_role role = time_role::unrelated;
    std::int64_t unit_ns = 0;    ///< 0: the name has no unit
    bool mentions_time = false;  ///< `start_tick`, `commit_time`, `interval`
    bool is_duration = false;    ///< `latency_ms`
    bool is_setting = false;     ///< `timeout_ms`, which no clock has measured
    bool may_be_time = false;    ///< `from`, `sent`: only if the value is a number
};

[[nodiscard]] time_name time_name_of(std::string_view name);

/// Whether an entry may be a reading of a clock or a measured duration, by its name or its value.
[[nodiscard]] bool looks_like_time(const time_name&, const history_value&);

}  // namespace partita::detail
