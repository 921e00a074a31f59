#pragma once

#include <algorithm>
#include <memory>
#include <vector>

#include "node_peers.hpp"
#include "overlays/common.hpp"

namespace partita::detail {

/// The union of the overlays that run during a switch. A connected peer is reached directly,
/// regardless of which overlay requested it. membership_actor runs each protocol separately.
class overlay_succession final : public overlay {
   public:
    overlay_succession(std::unique_ptr<overlay> first, const peer_table& connected)
        : connected_(connected), members_(first->members()) {
        all_.push_back(std::move(first));
    }
    void add(std::unique_ptr<overlay> next) { all_.push_back(std::move(next)); }
    /// Releases the newest overlay.
    [[nodiscard]] std::unique_ptr<overlay> take_last() { return std::move(all_.back()); }
    /// Recomputes the combined members and stores the difference in `out`.
    void refresh(overlay_actions& out) {
        update_members(members_, union_of(&overlay::members), out);
    }

    [[nodiscard]] const std::vector<node_id>& members() const override { return members_; }
    [[nodiscard]] std::optional<node_id> next_hop(node_id destination) const override {
        if (connected_.contains(destination)) return destination;
        std::optional<node_id> fallback;
        for (auto each = all_.rbegin(); each != all_.rend(); ++each) {
            const auto hop = (*each)->next_hop(destination);
            if (hop && connected_.contains(*hop)) return hop;
            if (!fallback) fallback = hop;
        }
        return fallback;
    }
    [[nodiscard]] std::vector<node_id> neighbours() const override {
        return union_of(&overlay::neighbours);
    }
    [[nodiscard]] overlay_actions handle(const overlay_event&) override { return {}; }
    [[nodiscard]] bool knows_all() const override {
        return std::ranges::all_of(all_, &overlay::knows_all);
    }
    [[nodiscard]] peer_spec self() const override { return all_.back()->self(); }
    [[nodiscard]] std::size_t relays_most() const override {
        std::size_t limit = 0;
        for (const auto& each : all_) limit = std::max(limit, each->relays_most());
        return limit;
    }
    [[nodiscard]] bool writes_letters() const override {
        return std::ranges::any_of(all_, &overlay::writes_letters);
    }
    void expect(bool later) const override { all_.back()->expect(later); }
    [[nodiscard]] const membership_strategy* strategy() const override {
        return all_.back()->strategy();
    }

   private:
    template <typename List>
    [[nodiscard]] std::vector<node_id> union_of(List (overlay::*list)() const) const {
        std::vector<node_id> result;
        for (const auto& each : all_) {
            const std::vector<node_id>& part = (*each.*list)();
            result.insert(result.end(), part.begin(), part.end());
        }
        std::ranges::sort(result);
        result.erase(std::unique(result.begin(), result.end()), result.end());
        return result;
    }

    const peer_table& connected_;
    std::vector<std::unique_ptr<overlay>> all_;  // the newest last
    std::vector<node_id> members_;
};

}  // namespace partita::detail
