#pragma once

#include <memory>
#include <vector>

#include <partita/runtime/overlay.hpp>

#include "node_peers.hpp"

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
    void refresh(overlay_actions& out);

    [[nodiscard]] const std::vector<node_id>& members() const override { return members_; }
    [[nodiscard]] std::optional<node_id> next_hop(node_id destination) const override;
    [[nodiscard]] std::vector<node_id> neighbours() const override;
    [[nodiscard]] overlay_actions handle(const overlay_event&) override { return {}; }
    [[nodiscard]] bool knows_all() const override;
    [[nodiscard]] peer_spec self() const override { return all_.back()->self(); }
    [[nodiscard]] std::size_t relays_most() const override;
    [[nodiscard]] bool writes_letters() const override;
    void expect(bool later) const override { all_.back()->expect(later); }
    [[nodiscard]] const membership_strategy* strategy() const override {
        return all_.back()->strategy();
    }

   private:
    const peer_table& connected_;
    std::vector<std::unique_ptr<overlay>> all_;  // the newest last
    std::vector<node_id> members_;
};

/// Sets `out.joined` and `out.left` to the difference between two sorted lists.
void report_difference(const std::vector<node_id>& before, const std::vector<node_id>& now,
                       overlay_actions& out);

}  // namespace partita::detail
