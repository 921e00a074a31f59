#pragma once

#include <partita/schedules/chooser.hpp>

namespace partita::detail {

/// Hides all sites from a chooser while it is closed.
class gated_chooser final : public chooser {
   public:
    gated_chooser(chooser& next, bool open) : is_open(open), inner(&next) {}
    action_id choose(const site& point, std::span<const action_id> alternatives) override {
        return is_open && !is_suspended ? inner->choose(point, alternatives) : action_id{};
    }
    bool is_open;
    bool is_suspended = false;  ///< closes it for another reason than the phase of the trial
    chooser* inner;
};

}  // namespace partita::detail
