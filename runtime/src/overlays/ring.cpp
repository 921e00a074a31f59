#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "overlays/common.hpp"

namespace partita {
namespace {

/// Whether one node is a member of the ring. The greater record wins; see rank_of().
struct ring_record {
    peer_spec node;
    std::uint64_t epoch = 0;  ///< raised by the node itself, to overrule what others have recorded
    bool left = false;
    bool is_removal = false;        ///< by another node; binds the incarnation below
    std::uint64_t incarnation = 0;  ///< 0 until the removal reaches a node that knows it
    bool operator==(const ring_record&) const = default;
};
PARTITA_MESSAGE(ring_record, node, epoch, left, is_removal, incarnation)

/// All records of the sender, in order.
struct ring_records {
    std::vector<ring_record> records;
    bool asks = false;        ///< requests the receiver's records, even if they are equal
    std::uint64_t check = 0;  ///< see checked()
};
PARTITA_MESSAGE(ring_records, records, asks, check)

/// The fields of `node` break ties, so that a record with an address replaces one without.
auto rank_of(const ring_record& it) {
    return std::tie(it.epoch, it.left, it.is_removal, it.incarnation, it.node.address, it.node.name,
                    it.node.role);
}

/// Members form a ring in node_id order. Each connects to its next live successor, and messages
/// travel around the ring.
///
/// The contacts are the initial members, and nothing is sent while that holds. After a change, a
/// node sends its records to each connected peer, once per tick, until the peer has the same. A
/// restarted node thus learns the changes from its first peer. A node that has left dials no node:
/// its predecessor dials it until it has learned of the departure.
class ring final : public overlay {
   public:
    ring(peer_spec self, std::uint64_t incarnation, const overlay_options& options)
        : self_(std::move(self)), incarnation_(incarnation), options_(options) {
        for (const peer_spec& each : options_.contacts) {
            if (each.id != node_id{}) records_.try_emplace(each.id, ring_record{each});
        }
        records_[self_.id] = {self_};
        members_ = current_members();
    }

    [[nodiscard]] const std::vector<node_id>& members() const override { return members_; }
    [[nodiscard]] std::vector<node_id> neighbours() const override {
        return {requested_.begin(), requested_.end()};
    }
    /// The farthest connected node that is not past the destination.
    [[nodiscard]] std::optional<node_id> next_hop(node_id destination) const override {
        if (!is_member(destination)) return std::nullopt;
        std::optional<node_id> best;
        for (const auto& [id, is_informed] : connected_) {
            if (!is_member(id) || steps_to(id) > steps_to(destination)) continue;
            if (!best || steps_to(id) > steps_to(*best)) best = id;
        }
        return best;
    }
    [[nodiscard]] peer_spec self() const override { return self_; }
    [[nodiscard]] std::size_t relays_most() const override { return members_.size(); }

    [[nodiscard]] overlay_actions handle(const overlay_event& event) override {
        overlay_actions out;
        std::visit([&](const auto& each) { on(each, out); }, event);
        if (std::exchange(has_news_, false)) spread(out);
        keep_connected(out);
        const auto is_behind = [](const auto& each) { return !each.second; };
        if (!doubted_.empty() || std::ranges::any_of(connected_, is_behind))
            out.tick = options_.exchange_every;
        return out;
    }

   private:
    /// For how many ticks a node that may have returned is dialled.
    static constexpr int doubt_ticks = 30;
    static constexpr std::uint64_t epoch_max = std::uint64_t{1} << 32;

    // ---- events --------------------------------------------------------------------------------

    void on(const overlay_started&, overlay_actions& out) {
        for (const peer_spec& each : options_.contacts) {
            if (each.id == node_id{}) out.connect.push_back(each);  // the handshake reveals its id
        }
    }
    void on(const contact_known&, overlay_actions&) {}  // peer_found reports the id
    void on(const overlay_timer&, overlay_actions&) {}

    void on(const join_asked& request, overlay_actions& out) {
        if (has_left()) store({self_, records_.at(self_.id).epoch + 1});
        if (request.contact.id == node_id{}) return out.connect.push_back(request.contact);
        if (!records_.contains(request.contact.id)) store({request.contact});
        if (records_.at(request.contact.id).left) doubt(request.contact, out);
    }

    void on(const leave_asked& request, overlay_actions& out) {
        // A node that has left during a switch may not run this overlay, and would never answer.
        const bool is_announced = request.life != 0;
        if (is_announced && connected_.contains(request.who)) disconnect(request.who, out);
        if (has_left() || !is_member(request.who)) return;
        ring_record record = records_.at(request.who);
        record.left = true;
        record.is_removal = request.who != self_.id && !is_announced;
        store(std::move(record));
    }

    void on(const peer_found& event, overlay_actions& out) {
        const node_id id = event.peer.id;
        if (id == node_id{} || id == self_.id) return;
        connected_[id] = !has_changed_;
        incarnations_[id] = event.incarnation;
        missing_.erase(id);
        if (!records_.contains(id)) return store({event.peer});
        if (has_changed_) send_records(id, true, out);
    }

    void on(const peer_lost& event, overlay_actions&) {
        connected_.erase(event.peer);
        missing_.insert(event.peer);
        // Only a node that keeps dialling the peer would notice its restart.
        if (!requested_.contains(event.peer)) incarnations_.erase(event.peer);
    }

    void on(const overlay_tick&, overlay_actions& out) {
        missing_.insert(requested_.begin(), requested_.end());
        for (const auto& [id, is_informed] : connected_) {
            if (!is_informed) send_records(id, true, out);
        }
        for (auto& [id, ticks] : doubted_) {
            if (--ticks == 0 && !requested_.contains(id)) out.release.push_back(id);
        }
        std::erase_if(doubted_, [](const auto& each) { return each.second == 0; });
    }

    void on(const peer_said& event, overlay_actions& out) {
        const auto message = detail::verified<ring_records>(*event.type, *event.content);
        out.understood = message.has_value();
        if (!message) return;
        const bool sender_has_left = std::ranges::any_of(message->records, [&](const auto& each) {
            return each.node.id == event.from && each.left;
        });
        for (const ring_record& each : message->records) {
            // A node that has left receives no news, so its records can be of any age.
            if (merge(each) && sender_has_left && each.left) doubt(each.node, out);
        }
        if (!connected_.contains(event.from)) return;
        if (sender_has_left && records_.at(event.from).left) return disconnect(event.from, out);
        const bool is_equal = message->records == all_records();
        if (has_news_) spread(out, event.from);
        has_news_ = false;
        connected_.at(event.from) = is_equal;
        if (!is_equal || message->asks) send_records(event.from, !is_equal, out);
    }

    // ---- records -------------------------------------------------------------------------------

    /// Returns whether the claim was news about another node.
    bool merge(const ring_record& claim) {
        if (claim.node.id == node_id{} || claim.epoch > epoch_max) return false;
        const auto it = records_.find(claim.node.id);
        if (it != records_.end() && rank_of(claim) <= rank_of(it->second)) return false;
        if (claim.node.id != self_.id) {
            store(claim);
            return true;
        }
        const bool is_removed = claim.is_removal && claim.incarnation >= incarnation_;
        const bool is_true = claim.left ? has_left() : !has_left() && claim.node == self_;
        store(is_removed || is_true ? claim : ring_record{self_, claim.epoch + 1, has_left()});
        return false;
    }

    void store(ring_record record) {
        const node_id id = record.node.id;
        const auto peer = incarnations_.find(id);
        if (record.is_removal && record.incarnation == 0 && peer != incarnations_.end())
            record.incarnation = peer->second;
        detail::remember_name_of(record.node);
        // Dial a node again if it has come back at another address.
        const auto it = records_.find(id);
        if (it != records_.end() && it->second.node.address != record.node.address)
            moved_.insert(id);
        records_[id] = std::move(record);
        has_changed_ = has_news_ = true;
    }

    /// Applies changed records to the members and connections, and sends them to the peers.
    void spread(overlay_actions& out, node_id except = {}) {
        detail::update_members(members_, current_members(), out);
        for (const node_id each : std::exchange(moved_, {})) {
            if (requested_.contains(each)) out.connect.push_back(records_.at(each).node);
        }
        for (const node_id each : out.left) {
            if (requested_.erase(each) != 0 && !doubted_.contains(each))
                out.release.push_back(each);
            if (!connected_.contains(each)) incarnations_.erase(each);
            missing_.erase(each);
        }
        for (auto& [id, is_informed] : connected_) {
            is_informed = false;
            if (id != except) send_records(id, true, out);
        }
    }

    void send_records(node_id peer, bool asks, overlay_actions& out) const {
        out.messages.push_back(
            detail::datagram_of(peer, checked(ring_records{all_records(), asks})));
    }

    [[nodiscard]] std::vector<ring_record> all_records() const {
        std::vector<ring_record> all;
        for (const auto& [id, each] : records_) all.push_back(each);
        return all;
    }
    [[nodiscard]] std::vector<node_id> current_members() const {
        if (has_left()) return {self_.id};
        std::vector<node_id> all;
        for (const auto& [id, each] : records_) {
            if (!each.left) all.push_back(id);
        }
        return all;
    }
    [[nodiscard]] bool has_left() const { return records_.at(self_.id).left; }
    [[nodiscard]] bool is_member(node_id id) const {
        return std::ranges::binary_search(members_, id);
    }

    // ---- connections ---------------------------------------------------------------------------

    /// Connects to successors up to the first that is not missing. Requests stay active, so that a
    /// recovered node is found again.
    void keep_connected(overlay_actions& out) {
        const std::size_t index = index_of(self_.id);
        for (std::size_t step = 1; step < members_.size(); ++step) {
            const node_id next = members_[(index + step) % members_.size()];
            if (requested_.insert(next).second) out.connect.push_back(records_.at(next).node);
            if (connected_.contains(next)) return;
            if (missing_.contains(next)) continue;
            out.tick = options_.exchange_every;
            return;
        }
    }

    /// Dials a node that is recorded as departed, but may have returned.
    void doubt(const peer_spec& node, overlay_actions& out) {
        if (has_left()) return;
        doubted_[node.id] = doubt_ticks;
        out.connect.push_back(node);
    }

    void disconnect(node_id peer, overlay_actions& out) {
        std::erase_if(out.connect, [&](const peer_spec& each) { return each.id == peer; });
        connected_.erase(peer);
        doubted_.erase(peer);
        requested_.erase(peer);
        incarnations_.erase(peer);
        out.disconnect.push_back(peer);
    }

    [[nodiscard]] std::size_t index_of(node_id id) const {
        return static_cast<std::size_t>(std::ranges::lower_bound(members_, id) - members_.begin());
    }
    /// The distance along the ring. Requires: `id` is another member.
    [[nodiscard]] std::size_t steps_to(node_id id) const {
        return (index_of(id) + members_.size() - index_of(self_.id)) % members_.size();
    }

    peer_spec self_;
    std::uint64_t incarnation_;
    overlay_options options_;
    std::map<node_id, ring_record> records_;  // own record included
    std::vector<node_id> members_;
    bool has_changed_ = false;  // the records differ from the initial ones
    bool has_news_ = false;     // per event: spread() is due
    std::set<node_id> moved_;   // per event: their address has changed

    std::map<node_id, bool> connected_;              // whether the peer has the same records
    std::map<node_id, std::uint64_t> incarnations_;  // of connected and requested peers
    std::set<node_id> requested_;                    // successors
    std::set<node_id> missing_;                      // requested, but unreachable
    std::map<node_id, int> doubted_;                 // with the remaining ticks; see doubt()
};

}  // namespace

constinit const overlay_row ring_overlay{
    .name = "ring",
    .has_roles = false,
    .takes_all = true,
    .make = [](peer_spec self, std::uint64_t incarnation,
               const overlay_options& options) -> std::unique_ptr<overlay> {
        return std::make_unique<ring>(std::move(self), incarnation, options);
    }};

}  // namespace partita
