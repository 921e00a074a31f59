#pragma once

#include <set>

#include <partita/runtime/ids.hpp>
#include <partita/schedules/chooser.hpp>
#include <partita/schedules/schedule.hpp>

namespace partita::detail {

/// Hides all sites from a chooser while it is closed, except those of the nodes in `exempt`.
class gated_chooser final : public chooser {
   public:
    gated_chooser(chooser& next, bool open, const std::set<node_id>& exempt)
        : is_open(open), inner(&next), exempt_(exempt) {}
    action_id choose(const site& point, std::span<const action_id> alternatives) override {
        return (is_open || is_exempt(point)) && !is_suspended ? inner->choose(point, alternatives)
                                                              : action_id{};
    }
    bool is_open;
    bool is_suspended = false;  ///< closes it for another reason than the phase of the trial
    chooser* inner;

   private:
    [[nodiscard]] bool is_exempt(const site& point) const {
        if (exempt_.empty()) return false;
        const std::string label = point.label();
        return exempt_.contains(node_id(site_parts(label).node()));
    }

    const std::set<node_id>& exempt_;
};

}  // namespace partita::detail
