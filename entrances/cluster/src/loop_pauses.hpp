#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include <partita/schedules/trial.hpp>
#include <partita/sim/trace.hpp>
#include <partita/trials/application.hpp>

// What the sites of loops without system calls mean for a trial's verdict; see
// docs/programs/command.md.
namespace partita::detail {

/// For application::amend. Adds the site of the loop that has ended the trial, or takes back the
/// tentative pauses that may have made it inconclusive.
[[nodiscard]] std::optional<std::pair<std::string, std::string>> amend_loop_sites(const trace&,
                                                                                  const settings&);

/// For application::excuse: a pause in a loop that may be finite precedes the failure. Pauses
/// before `first_event` do not count, nor do later ones that repeat a final one of those.
[[nodiscard]] std::optional<violation> after_loop_pause(const trace&, const violation& failure,
                                                        std::uint64_t first_event = 0);

}  // namespace partita::detail
