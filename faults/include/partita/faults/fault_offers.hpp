#pragma once

#include <span>
#include <utility>
#include <vector>

#include <partita/faults/node_faults.hpp>

namespace partita {

/// Decides which faults a search may choose at a site, within the bounds of its plan.
class fault_offers {
   public:
    /// Offers nothing until start(). The arguments must outlive this.
    fault_offers(const nemesis_environment&, const node_faults&, const message_waits&);

    void start(const fault_plan&, std::span<const action_id> alternatives, const action_table&);
    void stop() { alternatives_.clear(); }
    /// Whether `restart` is among the offers.
    void allow_restarts(bool allowed) { allows_restarts_ = allowed; }

    /// Whether anything is offered, and the plan covers the node or the message of this site.
    [[nodiscard]] bool covers(const passing&, bool at_node) const;
    /// Returns the actions that may be added to `chosen` at a site. Valid until the next call.
    [[nodiscard]] std::span<const action_id> at(const passing&, site_place,
                                                std::span<const site_action* const> chosen);
    /// Counts a chosen action against the plan.
    void take(const site_action&, const passing&);
    /// Call after an event that nodes can observe but the trace does not contain.
    void forget_crash_offers() { crash_offers_.clear(); }

    [[nodiscard]] bool may_affect_nodes() const;
    /// How many faults were not offered since the last take(), because they have no effect.
    [[nodiscard]] std::uint32_t unobservable() const { return unobservable_; }
    [[nodiscard]] fault_budget& budget() { return budget_; }
    [[nodiscard]] const fault_budget& budget() const { return budget_; }

   private:
    [[nodiscard]] bool is_unobservable(action_id, const site_action&, const passing&);
    [[nodiscard]] std::span<const node_id> affected_by(const site_action&, const passing&);

    const nemesis_environment& environment_;
    const node_faults& nodes_;
    const message_waits& waits_;
    const fault_plan* plan_;
    fault_budget budget_;
    std::vector<std::pair<action_id, const site_action*>> alternatives_;
    std::vector<action_id> permitted_;          // the result of at()
    std::vector<node_id> targets_;              // the result of affected_by()
    digest_table<std::uint64_t> crash_offers_;  // by node and action: when it was last offered
    std::uint32_t unobservable_ = 0;
    bool allows_restarts_ = true;
};

}  // namespace partita
