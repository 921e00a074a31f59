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
      sweeping_(thread.io()),
      spreading_(group_.incarnation() + thread.number()) {}

outbound_links::~outbound_links() = default;

void outbound_links::close_all() {
    for (const auto& link : links_) link->close();
}

void outbound_links::free_closed() { old_links_.clear(); }

void outbound_links::on_other_threads(const std::function<void(outbound_links&)>& action) {
    for (const auto& each : group_.threads) {
        if (each.get() != &thread_) each->post_to_peers(action);
    }
}

peer_link* outbound_links::link_to(node_id peer) const {
    const auto it = links_by_id_.find(peer);
    return it == links_by_id_.end() ? nullptr : it->second;
}

peer_link* outbound_links::link_for(const envelope& message) {
    peer_link* link = link_to(message.link_to);
    if (link != nullptr || !message.is_letter) return link;
    if (addresses_.contains(message.link_to)) introduce({}, {message.link_to, {}, {}, {}});
    link = link_to(message.link_to);
    if (link == nullptr) miss(message.link_to);
    return link;
}

void outbound_links::connect(node_id, const peer_spec& peer) {
    if (peer.id == group_.self.id) return;
    remember_name(peer.name);
    const auto same = [&](const std::unique_ptr<peer_link>& each) {
        return peer.id != node_id{} ? each->spec().id == peer.id
                                    : each->spec().address == peer.address;
    };
    const auto it = std::find_if(links_.begin(), links_.end(), same);
    if (it != links_.end()) {
        (*it)->ask_for(true);
        const peer_link& link = **it;
        const bool moved = is_dialable(peer.address) && peer.address != link.spec().address &&
                           peer.address != link.announced_address();
        if (moved) relocate(peer);
        return seek(link.spec().id);
    }
    make_link(peer, true);
    seek(peer.id);
}

/// An overlay with a partial view is notified each time a requested peer is unreachable.
void outbound_links::seek(node_id peer) {
    peer_link* const link = link_to(peer);
    if (link == nullptr || !thread_.local().overlay().writes_letters()) return;
    link->seek();
    on_other_threads([peer](outbound_links& peers) {
        if (peer_link* const other = peers.link_to(peer)) other->hurry();
    });
}

/// Delayed, because the overlay may retry on each notification.
void outbound_links::miss(node_id peer) {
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
    on_other_threads([peer](outbound_links& peers) { peers.relocate(peer); });
}

void outbound_links::know(const peer_spec& peer) {
    addresses_[peer.id] = peer.address;
    peer_link* const link = link_to(peer.id);
    if (link != nullptr && link->spec().address.empty()) link->set_address(peer.address);
}

void outbound_links::make_link(const peer_spec& peer, bool wanted) {
    thread_.routes_may_change();
    peer_spec spec = peer;
    if (peer.id != node_id{} && !is_dialable(peer.address)) {
        const auto it = addresses_.find(peer.id);
        spec.address = it == addresses_.end() ? std::string() : it->second;
    }
    links_.push_back(std::make_unique<peer_link>(thread_, spec));
    links_.back()->ask_for(wanted);
    if (peer.id != node_id{}) links_by_id_[peer.id] = links_.back().get();
    links_.back()->open();
    if (!thread_.is_first()) return;
    on_other_threads([spec](outbound_links& peers) { peers.meet(spec, 0); });
}

void outbound_links::meet(const peer_spec& peer, std::uint64_t incarnation, unknown policy) {
    peer_link* link = link_to(peer.id);
    if (link == nullptr) {
        // The peer may have a link that knows only its address.
        const auto same = std::find_if(links_.begin(), links_.end(), [&](const auto& each) {
            return each->spec().id == node_id{} && each->spec().address == peer.address;
        });
        if (same == links_.end()) {
            if (policy == unknown::is_linked) make_link(peer, false);
            return;
        }
        if (peer.id == node_id{}) return;
        link = same->get();
        link->learn(peer, incarnation);
        links_by_id_[peer.id] = link;
    }
    const bool is_restart = link->life() != 0 && link->life() < incarnation;
    if (policy == unknown::is_linked && incarnation != 0 && is_dialable(peer.address)) {
        link->on_announced_address(peer.address, is_restart);
    }
    // Connections to the previous incarnation may still look open.
    if (is_restart) link->renew(incarnation);
    if (is_restart) thread_.inbound().close_older(peer.id, incarnation);
    if (link->life() == 0 && incarnation != 0) link->try_again();  // the peer is up now
    if (link->spec().address.empty() && is_dialable(peer.address)) link->set_address(peer.address);
}

void outbound_links::answer(const peer_spec& peer, std::uint64_t incarnation) {
    group_.heard_from(peer.id, incarnation);
    on_other_threads([peer, incarnation](outbound_links& peers) { peers.meet(peer, incarnation); });
    meet(peer, incarnation);
    // Messages to the peer wait until the outgoing connections are open.
    thread_.hear({peer_change::kind::up, peer, incarnation, {}});
}

void outbound_links::adopt_incarnation() {
    thread_.local().live_on(group_.incarnation());
    for (const auto& each : links_) each->repeat_handshake();
}

void outbound_links::on_peer_disconnected(node_id peer) {
    released_by_.erase(peer);
    const peer_link* const link = link_to(peer);
    if (link != nullptr && !link->asked_for()) close_link(peer, "it disconnected");
}

void outbound_links::close_link(node_id peer, std::string_view reason) {
    const bool is_news = group_.trouble(peer).empty();
    group_.forget(peer);  // avoids a report for each closed connection
    disconnect(group_.self.id, peer);
    if (is_news)
        thread_.hear({peer_change::kind::down, {peer, {}, {}, {}}, 0, std::string(reason)});
}

void outbound_links::set_requested_by(node_id peer, bool asks) {
    if (asks) return void(released_by_.erase(peer));
    released_by_.insert(peer);
    const peer_link* const link = link_to(peer);
    if (link == nullptr || link->asked_for()) return;
    idle_links_.try_emplace(peer, thread_.now());
    plan_sweep();
}

void outbound_links::plan_sweep() {
    if (idle_links_.empty() || std::exchange(is_sweeping_, true)) return;
    sweeping_.expires_after(group_.options.timing.unasked_max / 2);
    sweeping_.async_wait([this](const boost::system::error_code& error) {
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
        if (link == nullptr || link->asked_for()) {
            idle_links_.erase(peer);
        } else if (time - last_use >= group_.options.timing.unasked_max &&
                   (released_by_.contains(peer) || !group_.is_there(peer))) {
            idle_links_.erase(peer);
            close_link(peer, nobody_asks);
        }
    }
}

bool outbound_links::learn_peer(peer_link& link, const peer_spec& peer, std::uint64_t incarnation) {
    if (link.spec().id == peer.id) {
        link.learn(peer, incarnation);
        return true;
    }
    if (link.spec().id != node_id{}) links_by_id_.erase(link.spec().id);
    const auto it = links_by_id_.find(peer.id);
    if (it == links_by_id_.end()) {
        link.learn(peer, incarnation);
        links_by_id_[peer.id] = &link;
        return true;
    }
    // A node that already has a link answered at another address, perhaps its only reachable one.
    if (link.asked_for()) it->second->ask_for(true);
    if (link.spec().id == node_id{}) thread_.local().contact_known(link.spec().address, peer.id);
    if (!it->second->is_connected() && it->second->spec().address != link.spec().address)
        it->second->found_at(link.spec().address);
    link.close();
    const auto slot = std::find_if(links_.begin(), links_.end(),
                                   [&](const auto& each) { return each.get() == &link; });
    if (slot != links_.end()) {
        old_links_.push_back(std::move(*slot));
        links_.erase(slot);
    }
    return false;
}

void outbound_links::disconnect(node_id, node_id peer) {
    thread_.inbound().close_from(peer);
    const auto slot = std::find_if(links_.begin(), links_.end(),
                                   [&](const auto& each) { return each->spec().id == peer; });
    if (slot == links_.end()) return;
    (*slot)->close();
    links_by_id_.erase(peer);
    old_links_.push_back(std::move(*slot));
    links_.erase(slot);
    if (!thread_.is_first()) return;
    group_.forget(peer);
    on_other_threads([peer](outbound_links& peers) { peers.disconnect({}, peer); });
}

void outbound_links::release(node_id, node_id peer) {
    peer_link* const link = link_to(peer);
    if (link == nullptr) return;
    link->ask_for(false);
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
    const std::string reason = link_to(peer) == nullptr ? "not connected" : group_.trouble(peer);
    if (reason.empty()) return;
    thread_.post_action([this, peer, reason](node&) {
        thread_.hear({peer_change::kind::down, {peer, {}, {}, {}}, 0, reason});
    });
}

duration outbound_links::spread(duration limit) {
    const auto half = static_cast<std::uint64_t>(limit.count() / 2);
    return duration(static_cast<std::int64_t>(half + (half == 0 ? 0 : spreading_() % half)));
}

}  // namespace partita::detail
