#include "overlays/strategy_overlay.hpp"

#include <algorithm>
#include <utility>

#include <partita/runtime/prefetch.hpp>

#include "overlays/overlay_succession.hpp"

namespace partita {

// ---- membership_strategy -----------------------------------------------------------------------

payload& membership_strategy::letter_to(const peer_address& peer, const message_type& type) {
    overlay_message& datagram = out_->messages.emplace_back();
    datagram.to = peer.id;
    datagram.type = &type;
    datagram.is_letter = true;
    datagram.address = peer.address;
    return datagram.content;
}

void membership_strategy::wake_after(duration time, std::uint32_t id) {
    out_->timers.emplace_back(time, id);
}

void membership_strategy::measure(const peer_address& peer) {
    if (oracle_) return measured(peer, oracle_(peer));
    say(peer, distance_probe{now_.time_since_epoch().count()});
}

void membership_strategy::hear_probe(node_id sender, const distance_probe& probe) {
    (void)detail::registered_type<distance_probe>::done;
    const peer_address peer{sender, {}};
    const std::int64_t now = now_.time_since_epoch().count();
    if (!probe.answered) return say(peer, distance_probe{probe.sent, probe.time, true});
    if (probe.time == 0) return say(peer, distance_probe{now, 1});
    measured(peer, duration(now - probe.sent));
}

void membership_strategy::connect(const peer_address& peer) {
    if (peer.id == self_.id || connects_to(peer)) return;
    view_.push_back(peer);
    keep_warm(peer);
}

void membership_strategy::keep_warm(const peer_address& peer) {
    if (peer.id == self_.id) return;
    std::erase(out_->release, peer.id);  // the last request wins
    out_->connect.push_back({peer.id, {}, peer.address, {}});
}

void membership_strategy::release(const peer_address& peer) {
    const node_id id = peer.id;  // copy: `peer` may point into the view
    std::erase(view_, peer_address{id, {}});
    out_->release.push_back(id);
}

void membership_strategy::disconnect(const peer_address& peer) {
    const node_id id = peer.id;
    std::erase(view_, peer_address{id, {}});
    out_->disconnect.push_back(id);
}

bool membership_strategy::connects_to(const peer_address& peer) const {
    return std::find(view_.begin(), view_.end(), peer) != view_.end();
}

// ---- strategy_overlay --------------------------------------------------------------------------

namespace {

constexpr std::uint32_t met_timer = UINT32_MAX;  // strategies number their timers from 0
constexpr std::size_t missed_most = 8;
/// A faster reconnect indicates a race between both ends, not a failure.
constexpr duration missed_least = std::chrono::milliseconds(250);

}  // namespace

strategy_overlay::strategy_overlay(std::unique_ptr<membership_strategy> strategy,
                                   const peer_spec& self, std::uint64_t incarnation,
                                   std::vector<peer_spec> contacts, duration interval)
    : strategy_(std::move(strategy)),
      self_(self),
      contacts_(std::move(contacts)),
      interval_(interval),
      members_{self.id} {
    strategy_->self_ = {self.id, self.address};
    strategy_->incarnation_ = incarnation;
    std::erase_if(contacts_, [&](const peer_spec& each) {
        return each.id == self_.id || (each.id == node_id{} && each.address == self_.address);
    });
}

void strategy_overlay::expect(bool later) const {
    constexpr std::size_t strategy_bytes = 256;
    if (!later) return detail::prefetch(strategy_.get(), strategy_bytes);
    detail::prefetch(strategy_->view().data(), strategy_->view().size() * sizeof(peer_address));
}

std::optional<node_id> strategy_overlay::next_hop(node_id destination) const {
    if (!connected_.contains(destination)) return std::nullopt;
    return destination;
}

std::vector<node_id> strategy_overlay::neighbours() const {
    std::vector<node_id> result;
    for (const peer_address& each : strategy_->view()) result.push_back(each.id);
    std::sort(result.begin(), result.end());
    return result;
}

std::vector<peer_spec> strategy_overlay::absent() const {
    std::vector<peer_spec> down;
    for (const missed& each : missed_)
        down.push_back({each.peer.id, each.peer.id.name(), each.peer.address, {}});
    return down;
}

overlay_actions strategy_overlay::handle(const overlay_event& event) {
    overlay_actions out;
    strategy_->out_ = &out;
    std::visit([&](const auto& each) { on(each, out); }, event);
    strategy_->out_ = nullptr;
    for (const node_id each : out.disconnect) {
        connected_.erase(each);
        const auto matches = [&](const missed& one) { return one.peer.id == each; };
        std::erase_if(met_, matches);
        std::erase_if(missed_, matches);
    }
    std::erase_if(out.release, [&](node_id each) { return holds({each, {}}); });
    if (!out.connect.empty() || !out.release.empty() || !out.disconnect.empty())
        refresh_members(out);
    const bool asks = strategy_->is_alone() || joined_ < contacts_.size();
    if (!has_left_ && asks && !contacts_.empty()) out.tick = until_next_contact();
    return out;
}

/// An isolated node retries sooner, because the contacts it tried may all be down.
duration strategy_overlay::until_next_contact() const {
    constexpr std::size_t doublings_most = 10;
    if (!strategy_->is_alone()) return interval_;
    return std::min<duration>(
        interval_, std::chrono::seconds(1) * (1 << std::min(asked_alone_, doublings_most)));
}

void strategy_overlay::on(const overlay_started& event, overlay_actions& out) {
    strategy_->random_ = random_source(event.seed);
    strategy_->start();
    if (contacts_.empty()) return;
    // Spread joins over the contacts.
    next_contact_ = strategy_->random_.below(contacts_.size());
    join(contacts_[next_contact_], out);
}

void strategy_overlay::on(const join_asked& request, overlay_actions& out) {
    const peer_address contact{request.contact.id, request.contact.address};
    if (contact.id == self_.id) return;
    if (request.is_down) {
        if (missed_.size() >= missed_most || connected_.contains(contact.id)) return;
        missed_.push_back({contact, strategy_->now()});
        return out.connect.push_back(request.contact);
    }
    has_left_ = false;
    for (const std::uint32_t each : std::exchange(slept_through_, {})) strategy_->wake(each);
    std::erase(contacts_, request.contact);
    contacts_.push_back(request.contact);
    join(request.contact, out);
}

/// A contact known only by address is connected first to learn its id.
void strategy_overlay::join(const peer_spec& contact, overlay_actions& out) {
    ++joined_;
    if (contact.id != node_id{}) return strategy_->join({contact.id, contact.address});
    nameless_.insert(contact.address);
    out.connect.push_back(contact);
}

void strategy_overlay::on(const leave_asked& request, overlay_actions& out) {
    if (request.who != self_.id) {
        strategy_->lost({request.who, {}});
        return out.disconnect.push_back(request.who);
    }
    strategy_->leave();
    has_left_ = true;
    contacts_.clear();
    for (const peer_address& each : std::vector(strategy_->view())) strategy_->disconnect(each);
    for (const node_id each : connected_) out.disconnect.push_back(each);
    for (const missed& each : missed_) out.disconnect.push_back(each.peer.id);
    connected_.clear();
    missed_.clear();
}

void strategy_overlay::on(const peer_found& event, overlay_actions& out) {
    const peer_address peer{event.peer.id, event.peer.address};
    if (has_left_) return out.disconnect.push_back(peer.id);
    connected_.insert(peer.id);
    strategy_->found(peer);
    const auto it = std::find_if(missed_.begin(), missed_.end(),
                                 [&](const missed& each) { return each.peer == peer; });
    if (it != missed_.end()) {
        if (strategy_->now() - it->since >= missed_least) strategy_->regained(peer);
        missed_.erase(it);
        meet(peer, out);
    }
    on(contact_known{peer.address, peer.id}, out);
}

void strategy_overlay::on(const contact_known& contact, overlay_actions& out) {
    if (nameless_.erase(contact.address) == 0) return;
    const peer_address peer{contact.id, contact.address};
    for (peer_spec& each : contacts_) {
        if (each.id == node_id{} && each.address == peer.address) each.id = peer.id;
    }
    strategy_->join(peer);
    meet(peer, out);
}

void strategy_overlay::meet(const peer_address& peer, overlay_actions& out) {
    if (met_.empty()) out.timers.emplace_back(interval_, met_timer);
    met_.push_back({peer, strategy_->now()});
}

void strategy_overlay::on(const peer_lost& event, overlay_actions& out) {
    connected_.erase(event.peer);
    if (has_left_) return;
    const auto& view = strategy_->view();
    const auto it = std::find(view.begin(), view.end(), peer_address{event.peer, {}});
    if (it == view.end()) return event.is_well ? void() : strategy_->lost({event.peer, {}});
    const peer_address peer = *it;
    if (refuses(peer)) {
        std::erase_if(met_, [&](const missed& each) { return each.peer == peer; });
        return strategy_->lost(peer);
    }
    std::erase_if(missed_, [&](const missed& each) { return each.peer == peer; });
    missed_.push_back({peer, strategy_->now()});
    if (missed_.size() > missed_most) {
        const peer_address oldest = missed_.front().peer;
        missed_.erase(missed_.begin());
        if (!strategy_->connects_to(oldest)) out.release.push_back(oldest.id);
    }
    strategy_->lost(peer);
}

void strategy_overlay::on(const peer_said& event, overlay_actions& out) {
    if (has_left_) return;
    if (distance_probe probe; event.type->hash == message_type_of<distance_probe>.hash) {
        out.understood = decode(*event.content, probe);
        if (out.understood) strategy_->hear_probe(event.from, probe);
        return;
    }
    out.understood = strategy_->hear(event.from, *event.type, *event.content);
}

bool may_be_an_island(const membership_strategy& strategy, node_id other) {
    constexpr std::size_t threshold = 10;
    std::set<node_id> all;  // view() and known() may overlap
    for (const peer_address& each : strategy.known()) all.insert(each.id);
    for (const peer_address& each : strategy.view()) all.insert(each.id);
    return all.size() < threshold && !all.contains(other);
}

void strategy_overlay::on(const overlay_tick&, overlay_actions& out) {
    if (has_left_ || contacts_.empty()) return;
    next_contact_ = (next_contact_ + 1) % contacts_.size();
    const peer_spec& contact = contacts_[next_contact_];
    asked_alone_ = strategy_->is_alone() ? asked_alone_ + 1 : 0;
    if (strategy_->is_alone() ||
        (joined_ < contacts_.size() && may_be_an_island(*strategy_, contact.id)))
        return join(contact, out);
    ++joined_;
}

void strategy_overlay::on(const overlay_timer& timer, overlay_actions& out) {
    if (timer.which == met_timer) {
        for (const missed& each : std::exchange(met_, {})) {
            if (!strategy_->connects_to(each.peer)) out.release.push_back(each.peer.id);
        }
    } else if (has_left_) {
        slept_through_.push_back(timer.which);
    } else {
        strategy_->wake(timer.which);
    }
}

/// Whether the overlay itself asks for that connection.
bool strategy_overlay::holds(const peer_address& peer) const {
    const auto matches = [&](const missed& each) { return each.peer == peer; };
    return std::any_of(met_.begin(), met_.end(), matches) ||
           std::any_of(missed_.begin(), missed_.end(), matches);
}

bool strategy_overlay::refuses(const peer_address& peer) const {
    return std::any_of(met_.begin(), met_.end(), [&](const missed& each) {
        return each.peer == peer && strategy_->now() - each.since < missed_least;
    });
}

void strategy_overlay::refresh_members(overlay_actions& out) {
    std::vector<node_id> now = neighbours();
    now.insert(std::lower_bound(now.begin(), now.end(), self_.id), self_.id);
    detail::report_difference(members_, now, out);
    members_ = std::move(now);
}

std::unique_ptr<overlay> make_strategy_overlay(std::unique_ptr<membership_strategy> strategy,
                                               const peer_spec& self, std::uint64_t incarnation,
                                               std::vector<peer_spec> contacts, duration interval) {
    return std::make_unique<strategy_overlay>(std::move(strategy), self, incarnation,
                                              std::move(contacts), interval);
}

}  // namespace partita
