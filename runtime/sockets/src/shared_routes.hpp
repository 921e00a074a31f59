#pragma once

#include <memory>
#include <optional>
#include <vector>

#include <partita/runtime/overlay.hpp>

#include "node_group.hpp"

namespace partita::detail {

/// The routes last published by the first thread's overlay. The result of members() is valid until
/// take().
class shared_routes final : public overlay {
   public:
    using table = std::shared_ptr<const node_group::route_table>;

    explicit shared_routes(table routes) : routes_(std::move(routes)) {}
    /// Call only between events: an actor may be iterating over members().
    void take(table routes) { routes_ = std::move(routes); }
    [[nodiscard]] const std::vector<node_id>& members() const override { return routes_->members; }
    [[nodiscard]] std::optional<node_id> next_hop(node_id destination) const override {
        const auto it = routes_->next_hops.find(destination);
        if (it == routes_->next_hops.end()) return std::nullopt;
        return it->second;
    }
    [[nodiscard]] std::vector<node_id> neighbours() const override { return members(); }
    [[nodiscard]] overlay_actions handle(const overlay_event&) override { return {}; }
    [[nodiscard]] bool knows_all() const override { return routes_->knows_all; }
    [[nodiscard]] std::size_t relays_most() const override { return routes_->relays_most; }
    /// The first thread's membership actor handles joins and leaves for all threads.
    [[nodiscard]] bool dynamic() const override { return true; }

   private:
    table routes_;
};

/// Creates the overlay of a node's first thread.
inline std::unique_ptr<partita::overlay> overlay_of(const node_group& group) {
    if (group.options.overlay_with) {
        return group.options.overlay_with(group.self, group.incarnation());
    }
    return std::make_unique<preset_overlay>(group.self.id, std::vector<node_id>{});
}

}  // namespace partita::detail
