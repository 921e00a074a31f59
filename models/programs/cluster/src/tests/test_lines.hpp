#pragma once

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

[[nodiscard]] bool is_allowed(const cluster_layout&, call_check, const logged_call&);
/// `` `POST /charges` from orders to payments ``.
[[nodiscard]] std::string call_text(const cluster_layout&, const logged_call&);
/// The end of an explanation, with the line that switches the check off for this call.
[[nodiscard]] std::string allow_hint(const cluster_layout&, call_check, const logged_call&);

}  // namespace partita::detail
