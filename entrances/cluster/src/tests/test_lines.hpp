#pragma once

#include <optional>
#include <string>

#include <partita/processes/call_log.hpp>

#include "cluster_layout.hpp"
#include "cluster_lines.hpp"

/// The lines `tests` and `allow`.
namespace partita::detail {

class layout_builder;

[[nodiscard]] result<void> apply_tests(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_allow(layout_builder&, const cluster_line&);
/// Call when all machines have their settings, and before finish_lifecycles().
[[nodiscard]] result<void> finish_tests(layout_builder&);

/// Whether only_test_parameter can have an effect: one machine has tests, and a known runner.
[[nodiscard]] bool can_select_tests(const cluster_layout&);

[[nodiscard]] bool is_allowed(const cluster_layout&, call_check, const logged_call&);
/// A call that never arrives has no name, so any line `allow` for its two machines covers it.
/// Returns the call of such a line, if their connection has failed since that time.
[[nodiscard]] std::optional<logged_call> allowed_but_lost(const cluster_layout&, call_check,
                                                          const call_log&,
                                                          std::optional<node_id> caller,
                                                          time_point since);
/// The first few lines `allow`, as the names of occurrences.
[[nodiscard]] std::vector<std::string> watched_lines(const cluster_layout&);
/// Those of them that match a call.
[[nodiscard]] std::vector<std::string> matched_lines(const cluster_layout&, const call_log&);
/// The end of an explanation, with the lines for this check and link that do not match the call.
[[nodiscard]] std::string missed_lines(const cluster_layout&, call_check, const logged_call&);

/// `` `POST /charges` from orders to payments ``.
[[nodiscard]] std::string call_text(const cluster_layout&, const logged_call&);
/// The end of an explanation, with the line that switches the check off for this call.
[[nodiscard]] std::string allow_hint(const cluster_layout&, call_check, const logged_call&);

}  // namespace partita::detail
