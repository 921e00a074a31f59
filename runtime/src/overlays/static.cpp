#include "overlays/static.hpp"

#include <algorithm>

#include "overlays/overlay_succession.hpp"

namespace partita::detail {

static_overlay::static_overlay(peer_spec self, std::uint64_t incarnation,
                               const overlay_options& options)
    : self_(std::move(self)), options_(options), last_join_(incarnation, 0), members_{self_.id} {}

std::optional<node_id> static_overlay::next_hop(node_id destination) const {
    if (!connected_.contains(destination) && !links_.contains(destination)) return std::nullopt;
    return destination;
}

std::vector<node_id> static_overlay::neighbours() const {
    std::vector<node_id> result;
    for (const auto& [id, each] : links_) {
        if (each.ours != join_number{}) result.push_back(id);
    }
    return result;
}

overlay_actions static_overlay::handle(const overlay_event& event) {
    overlay_actions out;
    std::visit([&](const auto& each) { on(each, out); }, event);
    std::vector<node_id> now{self_.id};
    for (const auto& [id, each] : links_) now.push_back(id);
    std::sort(now.begin(), now.end());
    detail::report_difference(members_, now, out);
    members_ = std::move(now);
    return out;
}

void static_overlay::on(const overlay_started&, overlay_actions& out) {
    for (const peer_spec& contact : options_.contacts) on(join_asked{contact}, out);
}

void static_overlay::on(const join_asked& request, overlay_actions& out) {
    const node_id id = request.contact.id;
    if (id == self_.id) return;
    if (id == node_id{} && request.contact.address == self_.address) return;
    has_left_ = false;
    ++last_join_.second;
    if (id == node_id{}) {
        addresses_[request.contact.address] = last_join_;
    } else {
        contacts_[id] = last_join_;
    }
    out.connect.push_back(request.contact);
    if (connected_.contains(id)) on(peer_found{request.contact, 0}, out);
}

void static_overlay::on(const leave_asked& request, overlay_actions& out) {
    if (request.who != self_.id) return end_link(request.who, out);
    has_left_ = true;
    addresses_.clear();
    while (!contacts_.empty()) end_link(contacts_.begin()->first, out);
    while (!links_.empty()) end_link(links_.begin()->first, out);
}

void static_overlay::on(const peer_found& event, overlay_actions& out) {
    const node_id id = event.peer.id;
    if (id == node_id{} || id == self_.id) return;
    connected_.insert(id);
    (void)name_contact({event.peer.address, id});
    if (const auto contact = contacts_.find(id); contact != contacts_.end()) {
        links_[id].ours = contact->second;
        contacts_.erase(contact);
    }
    // Repeat the request for an existing link: the peer may have lost it in a crash.
    const auto it = links_.find(id);
    if (it == links_.end() || it->second.ours == join_number{}) return;
    const auto [incarnation, joining] = it->second.ours;
    out.messages.push_back(overlay_message::of(id, link_request{incarnation, joining}));
}

void static_overlay::on(const contact_known& contact, overlay_actions& out) {
    if (contact.id != self_.id && name_contact(contact) && connected_.contains(contact.id))
        on(peer_found{{contact.id, {}, contact.address, {}}, 0}, out);
}

bool static_overlay::name_contact(const contact_known& contact) {
    const auto it = addresses_.find(contact.address);
    if (it == addresses_.end()) return false;
    contacts_[contact.id] = it->second;
    addresses_.erase(it);
    return true;
}

void static_overlay::on(const peer_lost& event, overlay_actions&) { connected_.erase(event.peer); }

void static_overlay::on(const peer_said& event, overlay_actions& out) {
    (void)registered_type<link_request>::done;
    (void)registered_type<link_end>::done;
    if (event.type->hash == message_type_of<link_request>.hash) {
        link_request request;
        out.understood = decode(*event.content, request);
        if (!out.understood) return;
        const join_number remote{request.incarnation, request.joining};
        if (!has_left_ && remote > ended_[event.from]) {
            links_[event.from].theirs = remote;
        } else {
            out.messages.push_back(
                overlay_message::of(event.from, link_end{remote.first, remote.second}));
        }
        return;
    }
    link_end end;
    out.understood =
        event.type->hash == message_type_of<link_end>.hash && decode(*event.content, end);
    const auto it = links_.find(event.from);
    if (!out.understood || it == links_.end()) return;
    if (it->second.ours <= join_number{end.incarnation, end.joining}) {
        forget_link(event.from, out);
    }
}

void static_overlay::end_link(node_id peer, overlay_actions& out) {
    const auto it = links_.find(peer);
    const join_number remote = it == links_.end() ? join_number{} : it->second.theirs;
    if (it == links_.end() && !contacts_.contains(peer)) return;
    ended_[peer] = std::max(ended_[peer], remote);
    if (connected_.contains(peer)) {
        out.messages.push_back(overlay_message::of(peer, link_end{remote.first, remote.second}));
    }
    forget_link(peer, out);
}

void static_overlay::forget_link(node_id peer, overlay_actions& out) {
    links_.erase(peer);
    contacts_.erase(peer);
    connected_.erase(peer);
    out.disconnect.push_back(peer);
}

}  // namespace partita::detail

namespace partita {

constinit const overlay_row static_links_overlay{
    .name = "static",
    .has_roles = false,
    .takes_all = false,
    .make = [](peer_spec self, std::uint64_t incarnation,
               const overlay_options& options) -> std::unique_ptr<overlay> {
        return std::make_unique<detail::static_overlay>(std::move(self), incarnation, options);
    }};

}  // namespace partita
