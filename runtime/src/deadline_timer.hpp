#pragma once

#include <algorithm>
#include <optional>

#include <partita/runtime/ids.hpp>

namespace partita::detail {

/// The timer of a layer, set to the layer's earliest deadline.
struct deadline_timer {
    timer_id id;  ///< null if the timer is not running
    time_point due;
};

[[nodiscard]] inline std::optional<time_point> earlier(std::optional<time_point> one,
                                                       std::optional<time_point> other) {
    return one && other ? std::min(one, other) : one ? one : other;
}

}  // namespace partita::detail
