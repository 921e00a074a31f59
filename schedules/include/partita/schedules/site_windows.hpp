#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include <partita/schedules/schedule.hpp>
#include <partita/text/result.hpp>

/// A deviation that ends in `during 3s..5s` counts only the sites within those times, so it does
/// not depend on how many came before. See docs/common/schedules.md.
namespace partita {

struct trial_report;

/// Both ends are included. The times count the waits of the schedule, and what follows its steps.
struct time_window {
    std::chrono::nanoseconds begin{0};
    std::chrono::nanoseconds end{0};
    bool operator==(const time_window&) const = default;
};

[[nodiscard]] bool has_window(const deviation&);
/// Requires: has_window().
[[nodiscard]] result<time_window> window_of(const deviation&);
/// Replaces any that it has.
[[nodiscard]] deviation with_window(deviation, time_window);
[[nodiscard]] deviation without_window(deviation);

/// The same trial, in which each deviation that has met its site names it without a window.
[[nodiscard]] schedule with_fixed_ordinals(schedule, const trial_report&);

/// Counts the sites for the deviations of one trial that have a window.
class site_windows {
   public:
    /// `site` is what its decision would have without the window. Requires: the line is valid.
    void add(std::size_t index, const deviation&, site_id site);
    [[nodiscard]] bool empty() const { return entries_.empty(); }

    /// Returns the index of a deviation whose turn it is, each only once. Calls for the same site
    /// may repeat. Requires: the time never decreases.
    [[nodiscard]] std::optional<std::size_t> take(site_id, std::uint64_t ordinal,
                                                  std::chrono::nanoseconds now);

   private:
    struct entry {
        time_window window;
        site_hasher stem;
        std::uint64_t variant = 0;  ///< the bits by which its site differs from that of its label
        std::uint64_t sites_left = 0;
        std::size_t index = 0;
        std::uint64_t last_ordinal = 0;
    };

    std::vector<entry> entries_;  // the last begins first
    bool is_sorted_ = true;
};

}  // namespace partita
