#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "overlays/common.hpp"

namespace partita {
namespace {

/// Members form a ring in node_id order. Each connects to its next live successor, and messages
/// travel around the ring. A node that connects is a member until it is removed.
class ring final : public overlay {
   public:
    ring(peer_spec self, const overlay_options& options)
        : self_(std::move(self)), options_(options) {
        for (const peer_spec& each : options_.contacts) add(each);
        add(self_);
    }

    [[nodiscard]] const std::vector<node_id>& members() const override { return members_; }
    [[nodiscard]] std::vector<node_id> neighbours() const override {
        return {requested_.begin(), requested_.end()};
    }
    /// The farthest connected node that is not past the destination.
    [[nodiscard]] std::optional<node_id> next_hop(node_id destination) const override {
        if (!specs_.contains(destination)) return std::nullopt;
        std::optional<node_id> best;
        for (const node_id each : connected_) {
            if (steps_to(each) > steps_to(destination)) continue;
            if (!best || steps_to(each) > steps_to(*best)) best = each;
        }
        return best;
    }
    [[nodiscard]] peer_spec self() const override { return self_; }
    [[nodiscard]] std::size_t relays_most() const override { return members_.size(); }

    [[nodiscard]] overlay_actions handle(const overlay_event& event) override {
        overlay_actions out;
        std::visit([&](const auto& each) { on(each, out); }, event);
        keep_connected(out);
        return out;
    }

   private:
    void on(const overlay_started&, overlay_actions& out) {
        for (const peer_spec& each : options_.contacts) {
            if (each.id == node_id{}) out.connect.push_back(each);  // the handshake reveals its id
        }
    }
    void on(const contact_known&, overlay_actions&) {}  // peer_found reports the id
    void on(const join_asked& request, overlay_actions& out) {
        left_.erase(request.contact.id);
        left_.erase(self_.id);
        if (request.contact.id == node_id{}) return out.connect.push_back(request.contact);
        if (add(request.contact)) out.joined.push_back(request.contact.id);
    }
    void on(const leave_asked& request, overlay_actions& out) {
        if (!left_.insert(request.who).second) return;
        if (request.who == self_.id) {
            for (const node_id each : std::vector(members_)) remove(each, out);
        } else {
            remove(request.who, out);
        }
    }
    void remove(node_id id, overlay_actions& out) {
        if (id == self_.id || specs_.erase(id) == 0) return;
        std::erase(members_, id);
        for (auto* const each : {&connected_, &requested_, &missing_}) each->erase(id);
        out.left.push_back(id);
        out.disconnect.push_back(id);
    }
    void on(const peer_found& event, overlay_actions& out) {
        // A removed node keeps redialling.
        if (left_.contains(event.peer.id) || left_.contains(self_.id))
            return out.disconnect.push_back(event.peer.id);
        connected_.insert(event.peer.id);
        missing_.erase(event.peer.id);
        if (add(event.peer)) out.joined.push_back(event.peer.id);
    }
    void on(const peer_lost& event, overlay_actions&) {
        connected_.erase(event.peer);
        missing_.insert(event.peer);
    }
    void on(const peer_said&, overlay_actions& out) { out.understood = false; }  // no protocol
    void on(const overlay_timer&, overlay_actions&) {}
    void on(const overlay_tick&, overlay_actions&) {
        missing_.insert(requested_.begin(), requested_.end());
    }

    /// Connects to successors up to the first that is not missing. Requests stay active, so that a
    /// recovered node is found again.
    void keep_connected(overlay_actions& out) {
        const std::size_t index = index_of(self_.id);
        for (std::size_t step = 1; step < members_.size(); ++step) {
            const node_id next = members_[(index + step) % members_.size()];
            if (requested_.insert(next).second) out.connect.push_back(specs_.at(next));
            if (connected_.contains(next)) return;
            if (missing_.contains(next)) continue;
            out.tick = options_.exchange_every;
            return;
        }
    }

    bool add(const peer_spec& node) {
        if (node.id == node_id{} || !specs_.emplace(node.id, node).second) return false;
        return detail::set_listed(members_, node.id, true);
    }
    [[nodiscard]] std::size_t index_of(node_id id) const {
        return static_cast<std::size_t>(std::ranges::lower_bound(members_, id) - members_.begin());
    }
    /// The distance along the ring. Requires: `id` is another member.
    [[nodiscard]] std::size_t steps_to(node_id id) const {
        return (index_of(id) + members_.size() - index_of(self_.id)) % members_.size();
    }

    peer_spec self_;
    overlay_options options_;
    std::map<node_id, peer_spec> specs_;
    std::vector<node_id> members_;  // the same, in order
    std::set<node_id> connected_;
    std::set<node_id> requested_;
    std::set<node_id> missing_;  // requested, but unreachable
    std::set<node_id> left_;     // may include this node
};

}  // namespace

constinit const overlay_row ring_overlay{
    .name = "ring",
    .has_roles = false,
    .takes_all = true,
    .make = [](peer_spec self, std::uint64_t, const overlay_options& options)
        -> std::unique_ptr<overlay> { return std::make_unique<ring>(std::move(self), options); }};

}  // namespace partita
