#pragma once

#include <chrono>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <partita/schedules/trial.hpp>

namespace partita {

/// A site that a trial has met.
struct timed_site {
    std::string site;
    std::chrono::nanoseconds time{0};  ///< from the first step
};

/// In order. Of a long series of sites, the report has a sample that only its schedule decides.
/// Requires: the trial was run with wanted::tally.
[[nodiscard]] std::vector<timed_site> timed_sites_of(const trial_report&);

/// For one schedule in two builds of a system: the first site from `begin` on that only one of them
/// has met. Ordinals do not count, because an earlier difference may have shifted them.
[[nodiscard]] std::optional<timed_site> first_difference(std::span<const timed_site> one,
                                                         std::span<const timed_site> other,
                                                         std::chrono::nanoseconds begin);

}  // namespace partita
