#pragma once

#include <optional>
#include <vector>

#include <partita/schedules/shrink.hpp>
#include <partita/trials/application.hpp>

/// Shrinks the commands that hand work to programs, such as the operations of a generated workload.
namespace partita::detail {

/// Removes faults, then such commands, then their options. The packets and writes of a command
/// count in the ordinals of all later sites, so shrink() would lose a fault along with any command
/// before it. Here all steps keep their time, and each deviation follows its event. A fault
/// goes together with its end, so this also serves schedules with many faults and no such command.
///
/// `failure` must have the violation of `start`. It receives each smaller schedule at once, so an
/// exception loses none.
[[nodiscard]] schedule with_fewer_launches(const application&, const schedule& start,
                                           shrink_outcome& failure, runner&, const shrink_options&);

/// A fault can be needed only for the ordinal of a later one: a server syncs its log at each start,
/// so without the first kill, `sync log #11` is another event or none. Removes such faults from a
/// result of shrink(), and moves each later deviation to the like site at its time. Returns nothing
/// if the failure needs all faults.
[[nodiscard]] std::optional<schedule> without_shifting_faults(const application&, shrink_outcome,
                                                              runner&, const shrink_options&);

/// Appends the schedules in which one such command has fewer words, or an option `NAME=NUMBER` has
/// half of its value. Only a command's precondition can tell which of those are valid.
void add_simpler_launches(const application&, const schedule& failing, std::vector<schedule>&);

}  // namespace partita::detail
