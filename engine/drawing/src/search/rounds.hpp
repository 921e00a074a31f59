#pragma once

#include <cstdint>
#include <optional>

#include "trial_draft.hpp"

/// A *round* is a fault at a time, with work around it.
namespace partita::detail {

struct round_options {
    std::int64_t count = 0;
    // The rounds follow this as if it were one of them.
    duration begin{0};
    duration end{0};
    node_id victim{};
    std::int64_t calm_count = 0;  ///< of further ones without a fault, which come first
    bool has_changes = false;
    std::optional<duration> long_time{};  ///< of the first fault, or of the rest before it
};

/// Call within rc::gen::exec. Requires: the draft has odds, and no drawn work after `begin`.
void add_rounds(const search_space&, trial_draft&, const round_options&);
/// The same for a fault that makes no node faulty, and lasts as long as all others.
void add_lasting_fault(const search_space&, trial_draft&);

/// An operator tries again what an error may have spoilt: the `admin` commands of that time are
/// repeated at its end.
void repeat_admin(const search_space&, trial_draft&, time_window);

}  // namespace partita::detail
