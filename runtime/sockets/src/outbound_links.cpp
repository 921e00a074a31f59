#include "outbound_links.hpp"

#include <algorithm>
#include <utility>

#include <partita/runtime/names.hpp>

#include "address.hpp"
#include "node_thread.hpp"
#include "peer_link.hpp"

namespace partita::detail {

outbound_links::outbound_links(node_thread& thread)
    : thread_(thread),
      group_(thread.group()),
      sweep_timer_(thread.io()),
      jitter_source_(group_.incarnation() + thread.number()) {}

outbound_links::~outbound_links() = default;

bool outbound_links::is_acknowledged() const {
    return std::ranges::all_of(links_, &peer_link::is_acknowledged);
}

void outbound_links::close_all() {
    for (auto& link : std::exchange(links_, {})) {
        link->close();
        old_links_.push_back(std::move(link));
    }
    links_by_id_.clear();
    for (const auto& link : old_links_) link->abandon_dials();
}

void outbound_links::free_closed() {
    std::erase_if(old_links_, [](const auto& link) { return !link->is_in_handshake(); });
}

void outbound_links::on_other_threads(const std::function<void(outbound_links&)>& action) {
    for (const auto& each : group_.threads) {
        if (each.get() != &thread_) each->post_to_links(action);
    }
}

peer_link* outbound_links::link_to(node_id peer) const {
    const auto it = links_by_id_.find(peer);
    return it == links_by_id_.end() ? nullptr : it->second;
}

peer_link* outbound_links::find_link(const std::function<bool(const peer_spec&)>& matches) const {
    const auto it =
        std::ranges::find_if(links_, [&](const auto& each) { return matches(each->spec()); });
    return it == links_.end() ? nullptr : it->get();
}

void outbound_links::retire(peer_link& link) {
    link.close();
    const auto it =
        std::ranges::find_if(links_, [&](const auto& each) { return each.get() == &link; });
    if (it == links_.end()) return;
    old_links_.push_back(std::move(*it));
    links_.erase(it);
}

peer_link* outbound_links::link_for(const envelope& message) {
    peer_link* link = link_to(message.link_to);
    if (link != nullptr || !message.is_letter) return link;
    if (addresses_.contains(message.link_to)) introduce({}, {message.link_to, {}, {}, {}});
    link = link_to(message.link_to);
    if (link == nullptr) report_unknown_address(message.link_to);
    return link;
}

void outbound_links::connect(node_id, const peer_spec& peer) {
    if (peer.id == group_.self.id) return;
    remember_name(peer.name);
    peer_link* const link = find_link([&](const peer_spec& it) {
        return peer.id != node_id{} ? it.id == peer.id : it.address == peer.address;
    });
    if (link == nullptr) {
        make_link(peer, true);
        return probe(peer.id);
    }
    link->set_requested(true);
    const bool has_moved = is_dialable(peer.address) && peer.address != link->spec().address &&
                           peer.address != link->announced_address();
    if (has_moved) relocate(peer);
    probe(link->spec().id);
}

/// An overlay with a partial view is notified each time a requested peer is unreachable.
void outbound_links::probe(node_id peer) {
    peer_link* const link = link_to(peer);
    if (link == nullptr || !thread_.local().overlay().writes_letters()) return;
    link->probe();
    on_other_threads([peer](outbound_links& links) {
        if (peer_link* const other = links.link_to(peer)) other->shorten_backoff();
    });
}

/// Delayed, because the overlay may retry on each notification.
void outbound_links::report_unknown_address(node_id peer) {
    const auto timer = std::make_shared<boost::asio::steady_timer>(thread_.io());
    timer->expires_after(group_.options.timing.unknown_max);
    timer->async_wait([this, timer, peer](const boost::system::error_code& error) {
        if (!error) group_.not_found(peer);
    });
}

/// Updates the address. Connections to the old one end by themselves.
void outbound_links::relocate(const peer_spec& peer) {
    if (peer_link* const link = link_to(peer.id)) link->move_to(peer.address);
    if (!thread_.is_first()) return;
    on_other_threads([peer](outbound_links& links) { links.relocate(peer); });
}

void outbound_links::set_address(const peer_spec& peer) {
    addresses_[peer.id] = peer.address;
    peer_link* const link = link_to(peer.id);
    if (link != nullptr && link->spec().address.empty()) link->move_to(peer.address);
}

void outbound_links::make_link(const peer_spec& peer, bool is_requested) {
    thread_.routes_may_change();
    peer_spec spec = peer;
    if (peer.id != node_id{} && !is_dialable(peer.address)) {
        const auto it = addresses_.find(peer.id);
        spec.address = it == addresses_.end() ? std::string() : it->second;
    }
    peer_link& link =
        *links_.emplace_back(std::make_unique<peer_link>(thread_, spec, is_requested));
    if (peer.id != node_id{}) links_by_id_[peer.id] = &link;
    if (!thread_.is_first()) return;
    on_other_threads([spec](outbound_links& links) { links.identify(spec, 0); });
}

void outbound_links::identify(const peer_spec& peer, std::uint64_t incarnation, origin source) {
    peer_link* link = link_to(peer.id);
    if (link == nullptr) {
        // The peer may have a link that knows only its address.
        link = find_link(
            [&](const peer_spec& it) { return it.id == node_id{} && it.address == peer.address; });
        if (link == nullptr && source == origin::announcement) make_link(peer, false);
        if (link == nullptr || peer.id == node_id{}) return;
        link->set_identity(peer, 0);
        links_by_id_[peer.id] = link;
    }
    const bool is_restart = link->incarnation() != 0 && link->incarnation() < incarnation;
    if (source == origin::announcement && incarnation != 0 && is_dialable(peer.address)) {
        link->on_announced_address(peer.address, is_restart);
    }
    if (link->incarnation() == 0 && incarnation != 0) link->try_again();  // the peer is up now
    link->set_identity(link->spec(), incarnation);
    // Connections to the previous incarnation may still look open.
    if (is_restart) link->reconnect(incarnation, "the peer was restarted");
    if (link->spec().address.empty() && is_dialable(peer.address)) link->move_to(peer.address);
}

void outbound_links::on_accepted(connection& source, const channel& route) {
    const node_identity& identity = source.peer();
    hand_over(source, route,
              {source.peer_id, identity.node, source.address_of_peer(), identity.tag},
              origin::announcement);
}

void outbound_links::on_dialled(peer_link& link, connection& source, const channel& route) {
    const peer_spec peer{source.peer_id, source.peer().node, link.spec().address,
                         source.peer().tag};
    peer_link* const other = link_to(peer.id);
    const bool is_contact = other == nullptr && thread_.is_first();
    if (!link.is_closed() && (other == nullptr || other == &link)) {
        link.set_identity(peer, 0);
        links_by_id_[peer.id] = &link;
    } else if (!link.is_closed()) {
        // A node that has a link answered at another address, perhaps its only reachable one. That
        // link gets the connections of this one, on which the peer may already be sending.
        if (link.is_requested()) other->set_requested(true);
        thread_.local().contact_known(peer.address, peer.id);
        if (!other->is_connected() && other->spec().address != peer.address)
            other->found_at(peer.address);
        retire(link);
    }
    hand_over(source, route, peer, is_contact ? origin::contact : origin::own_connection);
}

/// The way leads over the first thread, so that the overlay and all threads know the peer before
/// its first message, which may need a reply.
void outbound_links::hand_over(connection& source, const channel& route, const peer_spec& peer,
                               origin kind) {
    node_thread& home = thread_.home_of_lane(route, source.lane().index);
    group_.add_connection(source);
    // No other thread keeps a reference, because the connection must be freed on its own.
    group_.first_thread().post_to_links([&home, moved = source.move_to(home.environment()), route,
                                         peer, kind](outbound_links& first) mutable {
        first.on_connected(peer, moved->peer().incarnation, kind);
        home.post_to_links([arrived = std::move(moved), route](outbound_links& links) {
            links.attach(arrived, route);
        });
    });
}

void outbound_links::on_connected(const peer_spec& peer, std::uint64_t incarnation, origin kind) {
    const auto is_contact = [&](const peer_spec& it) {
        return it.id == node_id{} && it.address == peer.address;
    };
    if (kind != origin::announcement && !link_to(peer.id) && !find_link(is_contact))
        return;  // this node has disconnected since it dialled
    const bool was_up = group_.mark_up(peer, incarnation);
    on_other_threads([=](outbound_links& links) { links.identify(peer, incarnation, kind); });
    identify(peer, incarnation, kind);
    // Messages on other lanes wait until those are connected.
    thread_.hear({peer_change::kind::up, peer, incarnation, {}});
    if (was_up && kind == origin::contact) thread_.local().contact_known(peer.address, peer.id);
}

void outbound_links::attach(const std::shared_ptr<connection>& moved, const channel& route) {
    if (peer_link* const link = link_to(moved->peer_id)) return link->offer(moved, route);
    moved->abandon(true);
    (void)group_.remove_connection(*moved);
}

void outbound_links::adopt_incarnation() {
    thread_.local().live_on(group_.incarnation());
    for (const auto& each : links_) {
        each->abandon_dials();
        each->reconnect(UINT64_MAX, "this node has a new incarnation");
    }
}

void outbound_links::on_peer_disconnected(node_id peer, bool was_chosen) {
    if (group_.has_connection(peer)) return;
    released_by_.erase(peer);
    const peer_link* const link = link_to(peer);
    if (link == nullptr || link->is_requested()) return;
    if (was_chosen) return close_link(peer, "it disconnected");
    mark_idle(peer);  // the peer may have chosen a connection whose handshake is not done here
}

void outbound_links::close_link(node_id peer, std::string_view reason) {
    const bool is_unreported = group_.down_reason(peer).empty();
    group_.forget(peer);  // avoids a report for each closed connection
    disconnect(group_.self.id, peer);
    if (is_unreported) thread_.hear(peer_down(peer, std::string(reason)));
}

void outbound_links::set_requested_by(node_id peer, bool is_requested) {
    if (is_requested) return void(released_by_.erase(peer));
    released_by_.insert(peer);
    const peer_link* const link = link_to(peer);
    if (link != nullptr && !link->is_requested()) mark_idle(peer);
}

void outbound_links::mark_idle(node_id peer) {
    idle_links_.try_emplace(peer, thread_.now());
    plan_sweep();
}

void outbound_links::plan_sweep() {
    if (idle_links_.empty() || std::exchange(is_sweeping_, true)) return;
    sweep_timer_.expires_after(group_.options.timing.unasked_max / 2);
    sweep_timer_.async_wait([this](const boost::system::error_code& error) {
        if (error) return;
        is_sweeping_ = false;
        sweep();
        plan_sweep();
    });
}

/// Closes links that neither side requests, unasked_max after their last overlay message.
void outbound_links::sweep() {
    const time_point time = thread_.now();
    for (const auto& [peer, last_use] : std::map(idle_links_)) {
        const peer_link* const link = link_to(peer);
        if (link == nullptr || link->is_requested()) {
            idle_links_.erase(peer);
        } else if (time - last_use >= group_.options.timing.unasked_max &&
                   (released_by_.contains(peer) || !group_.has_connection(peer))) {
            idle_links_.erase(peer);
            close_link(peer, nobody_asks);
        }
    }
}

void outbound_links::disconnect(node_id, node_id peer) {
    released_by_.erase(peer);
    peer_link* const link = find_link([&](const peer_spec& it) { return it.id == peer; });
    if (link == nullptr) return;
    retire(*link);
    link->abandon_dials();
    links_by_id_.erase(peer);
    if (!thread_.is_first()) return;
    group_.forget(peer);
    on_other_threads([peer](outbound_links& links) { links.disconnect({}, peer); });
}

void outbound_links::release(node_id, node_id peer) {
    peer_link* const link = link_to(peer);
    if (link == nullptr) return;
    link->set_requested(false);
    idle_links_[peer] = thread_.now();
    plan_sweep();
}

/// Overlay messages also need a link. One created only for them expires when idle.
void outbound_links::introduce(node_id, const peer_spec& peer) {
    const time_point time = thread_.now();
    if (peer.id == group_.self.id) return;
    if (link_to(peer.id) == nullptr) {
        make_link(peer, false);
        idle_links_[peer.id] = time;
        plan_sweep();
    } else if (const auto it = idle_links_.find(peer.id); it != idle_links_.end()) {
        it->second = time;
    }
}

void outbound_links::watch(node_id, node_id peer) {
    const std::string reason =
        link_to(peer) == nullptr ? "not connected" : group_.down_reason(peer);
    if (reason.empty()) return;
    thread_.post_action([this, peer, reason](node&) { thread_.hear(peer_down(peer, reason)); });
}

duration outbound_links::jittered(duration limit) {
    const auto half = static_cast<std::uint64_t>(limit.count() / 2);
    return duration(static_cast<std::int64_t>(half + (half == 0 ? 0 : jitter_source_() % half)));
}

}  // namespace partita::detail
