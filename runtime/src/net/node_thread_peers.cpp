// Creates and closes the peer links of a node thread.

#include <algorithm>
#include <chrono>
#include <utility>

#include <partita/runtime/names.hpp>

#include "net/address.hpp"
#include "net/node_thread.hpp"
#include "net/peer_link.hpp"

namespace partita::detail {

void node_thread::connect(node_id, const peer_spec& peer) {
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
        const bool moved = leads_somewhere(peer.address) && peer.address != link.spec().address &&
                           peer.address != link.told_address();
        if (moved) relocate(peer);
        return seek(link.spec().id);
    }
    make_link(peer, true);
    seek(peer.id);
}

/// An overlay with a partial view is notified each time a requested peer is unreachable.
void node_thread::seek(node_id peer) {
    peer_link* const link = link_to(peer);
    if (link == nullptr || !node_->overlay().writes_letters()) return;
    link->seek();
    for (const auto& each : group_.threads) {
        if (each.get() == this) continue;
        each->post_action([thread = each.get(), peer](node&) {
            if (peer_link* const other = thread->link_to(peer)) other->hurry();
        });
    }
}

/// Delayed, because the overlay may retry on each notification.
void node_thread::miss(node_id peer) {
    const auto timer = std::make_shared<boost::asio::steady_timer>(io_);
    timer->expires_after(group_.options.timing.unknown_max);
    timer->async_wait([this, timer, peer](const boost::system::error_code& error) {
        if (!error) group_.not_found(peer);
    });
}

/// Updates the address. Connections to the old one end by themselves.
void node_thread::relocate(const peer_spec& peer) {
    if (peer_link* const link = link_to(peer.id)) link->move_to(peer.address);
    if (!is_first()) return;
    for (const auto& each : group_.threads) {
        if (each.get() == this) continue;
        each->post_action([thread = each.get(), peer](node&) { thread->relocate(peer); });
    }
}

void node_thread::know(const peer_spec& peer) {
    addresses_[peer.id] = peer.address;
    peer_link* const link = link_to(peer.id);
    if (link != nullptr && link->spec().address.empty()) link->set_address(peer.address);
}

void node_thread::make_link(const peer_spec& peer, bool wanted) {
    routes_changed_ = true;
    peer_spec spec = peer;
    if (peer.id != node_id{} && !leads_somewhere(peer.address)) {
        const auto it = addresses_.find(peer.id);
        spec.address = it == addresses_.end() ? std::string() : it->second;
    }
    links_.push_back(std::make_unique<peer_link>(*this, spec));
    links_.back()->ask_for(wanted);
    if (peer.id != node_id{}) links_by_id_[peer.id] = links_.back().get();
    links_.back()->open();
    if (!is_first()) return;
    for (const auto& each : group_.threads) {
        if (each.get() == this) continue;
        each->post_action([thread = each.get(), spec](node&) { thread->meet(spec, 0); });
    }
}

void node_thread::meet(const peer_spec& peer, std::uint64_t incarnation, unknown policy) {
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
    if (policy == unknown::is_linked && incarnation != 0 && leads_somewhere(peer.address)) {
        link->hear_of(peer.address, is_restart);
    }
    // Connections to the previous incarnation may still look open.
    if (is_restart) link->renew(incarnation);
    if (is_restart) end_former(peer.id, incarnation);
    if (link->life() == 0 && incarnation != 0) link->try_again();  // the peer is up now
    if (link->spec().address.empty() && leads_somewhere(peer.address))
        link->set_address(peer.address);
}

void node_thread::answer(const peer_spec& peer, std::uint64_t incarnation) {
    group_.heard_from(peer.id, incarnation);
    for (const auto& each : group_.threads) {
        if (each.get() == this) continue;
        each->post_action(
            [thread = each.get(), peer, incarnation](node&) { thread->meet(peer, incarnation); });
    }
    meet(peer, incarnation);
    // Messages to the peer wait until the outgoing connections are open.
    hear({peer_change::kind::up, peer, incarnation, {}});
}

/// Closes connections dialled by earlier incarnations. They are usually dead.
void node_thread::end_former(node_id peer, std::uint64_t incarnation) {
    for (const auto& [number, each] : std::map(accepted_)) {
        const bool former = each->is_ready() && !each->notes.is_guest && each->peer_id == peer &&
                            each->peer().life < incarnation;
        if (former) each->close("a later life of the node is connected");
    }
}

void node_thread::live_on(running_node& local) {
    local.live_on(group_.incarnation());
    for (const auto& each : links_) each->greet_anew();
}

void node_thread::no_longer_asked_by(node_id peer) {
    released_by_.erase(peer);
    const peer_link* const link = link_to(peer);
    if (link != nullptr && !link->asked_for()) part_with(peer, "it disconnected");
}

void node_thread::part_with(node_id peer, std::string_view reason) {
    const bool is_news = group_.trouble(peer).empty();
    group_.forget(peer);  // avoids a report for each closed connection
    disconnect(group_.self.id, peer);
    if (is_news) hear({peer_change::kind::down, {peer, {}, {}, {}}, 0, std::string(reason)});
}

void node_thread::asked_for(connection& source, bool asks) {
    node_thread* const first = group_.threads.front().get();
    if (first == this) return hear_whether_asked(source.peer_id, asks);
    first->post_action(
        [first, peer = source.peer_id, asks](node&) { first->hear_whether_asked(peer, asks); });
}

void node_thread::hear_whether_asked(node_id peer, bool asks) {
    if (asks) return void(released_by_.erase(peer));
    released_by_.insert(peer);
    const peer_link* const link = link_to(peer);
    if (link == nullptr || link->asked_for()) return;
    idle_links_.try_emplace(peer, now());
    plan_sweep();
}

void node_thread::plan_sweep() {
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
void node_thread::sweep() {
    const time_point time = now();
    for (const auto& [peer, last_use] : std::map(idle_links_)) {
        const peer_link* const link = link_to(peer);
        if (link == nullptr || link->asked_for()) {
            idle_links_.erase(peer);
        } else if (time - last_use >= group_.options.timing.unasked_max &&
                   (released_by_.contains(peer) || !group_.is_there(peer))) {
            idle_links_.erase(peer);
            part_with(peer, nobody_asks);
        }
    }
}

void node_thread::hear(const peer_change& change) {
    if (keeps_time()) {
        envelope message;
        message.type = &message_type_of<peer_change>;
        encode(message.payload, change);
        arrived(message);
    }
    node_->hear(change);
    // With a partial view, a closed connection means little, and only the first thread can find out
    // more.
    if (!is_first() || !node_->overlay().knows_all()) return;
    for (const auto& each : group_.threads) {
        if (each.get() != this)
            each->post_action([change](running_node& local) { local.hear(change); });
    }
}

void node_thread::arrived(const envelope& message) {
    run_timers();
    record_arrival(message.destination, &message);
}

void node_thread::record_arrival(actor_id destination, const envelope* message,
                                 std::string_view text) {
    if (group_.options.events == nullptr) return;
    group_.options.events->record(
        {event_kind::arrive, now_, group_.self.id, destination, message, {}, text});
}

bool node_thread::learn_peer(peer_link& link, const peer_spec& peer, std::uint64_t incarnation) {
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
    if (link.spec().id == node_id{}) node_->contact_known(link.spec().address, peer.id);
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

void node_thread::disconnect(node_id, node_id peer) {
    for (const auto& [number, each] : std::map(accepted_)) {
        if (each->peer_id == peer && !each->notes.is_guest) each->close("this node disconnected");
    }
    const auto slot = std::find_if(links_.begin(), links_.end(),
                                   [&](const auto& each) { return each->spec().id == peer; });
    if (slot == links_.end()) return;
    (*slot)->close();
    links_by_id_.erase(peer);
    old_links_.push_back(std::move(*slot));
    links_.erase(slot);
    if (!is_first()) return;
    group_.forget(peer);
    for (const auto& each : group_.threads) {
        if (each.get() == this) continue;
        each->post_action([thread = each.get(), peer](node&) { thread->disconnect({}, peer); });
    }
}

void node_thread::release(node_id, node_id peer) {
    peer_link* const link = link_to(peer);
    if (link == nullptr) return;
    link->ask_for(false);
    idle_links_[peer] = now();
    plan_sweep();
}

/// Overlay messages also need a link. One created only for them expires when idle.
void node_thread::introduce(node_id, const peer_spec& peer) {
    const time_point time = now();
    if (peer.id == group_.self.id) return;
    if (link_to(peer.id) == nullptr) {
        make_link(peer, false);
        idle_links_[peer.id] = time;
        plan_sweep();
    } else if (const auto it = idle_links_.find(peer.id); it != idle_links_.end()) {
        it->second = time;
    }
}

void node_thread::watch(node_id, node_id peer) {
    const std::string reason = link_to(peer) == nullptr ? "not connected" : group_.trouble(peer);
    if (reason.empty()) return;
    post_action([this, peer, reason](node&) {
        hear({peer_change::kind::down, {peer, {}, {}, {}}, 0, reason});
    });
}

duration node_thread::spread(duration limit) {
    const auto half = static_cast<std::uint64_t>(limit.count() / 2);
    return duration(static_cast<std::int64_t>(half + (half == 0 ? 0 : spreading_() % half)));
}

}  // namespace partita::detail
