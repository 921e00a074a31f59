#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "overlays/common.hpp"

namespace partita {
namespace {

/// Confirms a link_end with the same numbers.
struct link_ended {
    std::uint64_t incarnation = 0;
    std::uint64_t joining = 0;
};
PARTITA_MESSAGE(link_ended, incarnation, joining)

/// Links are created only by a join from either side, and end when either side leaves. Members are
/// the directly linked nodes; there is no gossip. link_request and link_end carry a join number, so
/// that a stale or duplicate message cannot undo a later one. A node that has left accepts no links
/// until it rejoins. A link_end is repeated once per tick until the peer confirms it.
class static_overlay final : public overlay {
   public:
    static_overlay(peer_spec self, std::uint64_t incarnation, const overlay_options& options)
        : self_(std::move(self)),
          options_(options),
          last_join_(incarnation, 0),
          members_{self_.id} {}

    [[nodiscard]] const std::vector<node_id>& members() const override { return members_; }
    [[nodiscard]] bool knows_all() const override { return false; }
    [[nodiscard]] std::size_t relays_most() const override { return UINT8_MAX; }
    [[nodiscard]] peer_spec self() const override { return self_; }

    [[nodiscard]] std::optional<node_id> next_hop(node_id destination) const override {
        if (!connected_.contains(destination) && !links_.contains(destination)) return std::nullopt;
        return destination;
    }

    [[nodiscard]] std::vector<node_id> neighbours() const override {
        std::vector<node_id> result;
        for (const auto& [id, each] : links_) {
            if (each.ours != join_number{}) result.push_back(id);
        }
        return result;
    }

    [[nodiscard]] overlay_actions handle(const overlay_event& event) override {
        overlay_actions out;
        std::visit([&](const auto& each) { on(each, out); }, event);
        std::vector<node_id> current;
        for (const auto& [id, each] : links_) current.push_back(id);
        current.insert(std::ranges::lower_bound(current, self_.id), self_.id);
        detail::update_members(members_, std::move(current), out);
        if (!ending_.empty()) out.tick = options_.exchange_every;
        return out;
    }

   private:
    /// Incarnation and ordinal of a join; all 0: none.
    using join_number = std::pair<std::uint64_t, std::uint64_t>;
    struct link {
        join_number ours;    // this node's join
        join_number theirs;  // the peer's join
    };

    /// A peer that stays away for longer and requested the link is refused when it dials again.
    static constexpr int repeats_max = 360;

    void on(const overlay_started&, overlay_actions& out) {
        for (const peer_spec& contact : options_.contacts) on(join_asked{contact}, out);
    }

    void on(const join_asked& request, overlay_actions& out) {
        const node_id id = request.contact.id;
        if (detail::is_self(request.contact, self_)) return;
        has_left_ = false;
        ++last_join_.second;
        if (id == node_id{}) {
            addresses_[request.contact.address] = last_join_;
        } else {
            contacts_[id] = last_join_;
            ending_.erase(id);
        }
        out.connect.push_back(request.contact);
        if (connected_.contains(id)) on(peer_found{request.contact, 0}, out);
    }

    void on(const leave_asked& request, overlay_actions& out) {
        if (request.who != self_.id) return end_link(request.who, out);
        has_left_ = true;
        addresses_.clear();
        while (!contacts_.empty()) end_link(contacts_.begin()->first, out);
        while (!links_.empty()) end_link(links_.begin()->first, out);
        // Their requests may have been lost.
        for (const node_id each : connected_) ending_.try_emplace(each, repeats_max);
    }

    void on(const peer_found& event, overlay_actions& out) {
        const node_id id = event.peer.id;
        if (id == node_id{} || id == self_.id) return;
        connected_.insert(id);
        if (!event.peer.address.empty()) peer_addresses_[id] = event.peer.address;
        if (has_left_) ending_.try_emplace(id, repeats_max);
        identify_contact({event.peer.address, id});
        if (const auto contact = contacts_.find(id); contact != contacts_.end()) {
            links_[id].ours = contact->second;
            contacts_.erase(contact);
            ending_.erase(id);
        }
        // Repeat the request for an existing link: the peer may have lost it in a crash.
        const auto it = links_.find(id);
        if (it != links_.end() && it->second.ours != join_number{})
            send_request(id, it->second.ours, out);
    }

    void on(const contact_known& contact, overlay_actions& out) {
        if (contact.id != self_.id && identify_contact(contact) && connected_.contains(contact.id))
            on(peer_found{{contact.id, {}, contact.address, {}}, 0}, out);
    }

    /// Returns false if no join by this address is pending.
    bool identify_contact(const contact_known& contact) {
        const auto it = addresses_.find(contact.address);
        if (it == addresses_.end()) return false;
        contacts_[contact.id] = it->second;
        addresses_.erase(it);
        return true;
    }

    void on(const peer_lost& event, overlay_actions&) { connected_.erase(event.peer); }

    void on(const peer_said& event, overlay_actions& out) {
        if (const auto request = detail::decoded<link_request>(*event.type, *event.content)) {
            const join_number remote{request->incarnation, request->joining};
            if (has_left_ || remote <= ended_[event.from]) return send_end(event.from, remote, out);
            links_[event.from].theirs = remote;
            ending_.erase(event.from);
        } else if (const auto end = detail::decoded<link_end>(*event.type, *event.content)) {
            on_end(event.from, {end->incarnation, end->joining}, out);
        } else if (const auto ended = detail::decoded<link_ended>(*event.type, *event.content)) {
            if (ended_[event.from] == join_number{ended->incarnation, ended->joining})
                ending_.erase(event.from);
        } else {
            out.understood = false;
        }
    }

    void on_end(node_id peer, const join_number& last, overlay_actions& out) {
        const auto it = links_.find(peer);
        // The peer has not seen the latest request, and must accept or refuse that.
        if (it != links_.end() && it->second.ours > last)
            return send_request(peer, it->second.ours, out);
        send<link_ended>(peer, last, out);
        if (it != links_.end()) remove_link(peer, out);
    }

    void on(const overlay_timer&, overlay_actions&) {}  // it starts none
    void on(const overlay_tick&, overlay_actions& out) {
        for (auto& [peer, repeats] : ending_) {
            send<link_end>(peer, ended_[peer], out);
            --repeats;
        }
        std::erase_if(ending_, [](const auto& each) { return each.second == 0; });
    }

    static void send_request(node_id peer, const join_number& number, overlay_actions& out) {
        out.messages.push_back(
            overlay_message::of(peer, link_request{number.first, number.second}));
    }

    /// Sends a datagram, because the link no longer exists.
    template <typename Message>
    void send(node_id peer, const join_number& number, overlay_actions& out) const {
        out.messages.push_back(detail::datagram_of(peer, Message{number.first, number.second}));
        if (const auto address = peer_addresses_.find(peer); address != peer_addresses_.end())
            out.messages.back().address = address->second;
    }

    void send_end(node_id peer, const join_number& last, overlay_actions& out) {
        ended_[peer] = std::max(ended_[peer], last);
        ending_[peer] = repeats_max;
        send<link_end>(peer, ended_[peer], out);
    }

    void end_link(node_id peer, overlay_actions& out) {
        const auto it = links_.find(peer);
        const join_number remote = it == links_.end() ? join_number{} : it->second.theirs;
        if (it == links_.end() && !contacts_.contains(peer)) return;
        send_end(peer, remote, out);
        remove_link(peer, out);
    }

    void remove_link(node_id peer, overlay_actions& out) {
        links_.erase(peer);
        contacts_.erase(peer);
        connected_.erase(peer);
        out.disconnect.push_back(peer);
    }

    peer_spec self_;
    overlay_options options_;
    join_number last_join_;
    std::map<node_id, link> links_;
    std::map<node_id, join_number> ended_;          // peers' requests up to here are stale
    std::map<node_id, join_number> contacts_;       // joins under way
    std::map<std::string, join_number> addresses_;  // of contacts whose name is not known yet
    std::map<node_id, int> ending_;                 // unconfirmed ends, with the remaining repeats
    std::map<node_id, std::string> peer_addresses_;
    std::set<node_id> connected_;
    std::vector<node_id> members_;
    bool has_left_ = false;
};

}  // namespace

constinit const overlay_row static_links_overlay{
    .name = "static",
    .has_roles = false,
    .takes_all = false,
    .make = [](peer_spec self, std::uint64_t incarnation,
               const overlay_options& options) -> std::unique_ptr<overlay> {
        return std::make_unique<static_overlay>(std::move(self), incarnation, options);
    }};

}  // namespace partita
