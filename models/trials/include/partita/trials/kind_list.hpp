#pragma once

#include <string>

#include <partita/faults/plan.hpp>
#include <partita/trials/application.hpp>

/// Lists of kinds of fault, as in `--kinds`: `omission=2,delay:500ms` or `all,crash=1`.
namespace partita {

/// Allows the kinds of the list, with their bounds and sizes. An error states what was expected.
[[nodiscard]] result<void> allow_kinds(fault_plan&, const std::string& list, const application&);

/// Whether the list names the kind, other than through `all` or `usual`.
[[nodiscard]] bool names_kind(const std::string& list, fault_kind);
/// Whether the list names `all` or `usual`.
[[nodiscard]] bool names_group(const std::string& list);
/// Replaces `usual` by these kinds, each of which gets its bound unless it has one.
[[nodiscard]] std::string with_usual_replaced(const std::string& list, const std::string& kinds);

}  // namespace partita
