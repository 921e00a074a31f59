#include "overlays/gossip.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace partita::detail {
namespace {

bool same_incarnation(const membership_record& one, const membership_record& other) {
    return one.incarnation == other.incarnation && one.joining == other.joining;
}

bool reports_left(const membership_news& message, node_id id) {
    return std::ranges::any_of(message.records,
                               [&](const auto& each) { return each.node.id == id && each.left; });
}

/// Limits on a record's numbers. They double for a node's own record, so that it can refute any
/// claim. Incarnations are at most microseconds since 1970, far below the limit. All nodes must use
/// the same limits, or a node would ignore a claim about itself that others accept.
constexpr std::uint64_t incarnation_max = std::uint64_t{1} << 53;
constexpr std::uint64_t joining_max = std::uint64_t{1} << 32;

/// Whether two roles may connect. Two clients may not, and nodes without a role connect only to
/// each other.
bool may_connect(overlay_role one, overlay_role other) {
    if (one == overlay_role::none || other == overlay_role::none) return one == other;
    return one == overlay_role::server || other == overlay_role::server;
}

}  // namespace

std::optional<overlay_role> role_of(const peer_spec& node) {
    if (node.role.empty()) return overlay_role::none;
    if (node.role == "server") return overlay_role::server;
    if (node.role == "client") return overlay_role::client;
    if (node.role == "guest") return overlay_role::guest;
    return std::nullopt;
}

bool newer(const membership_record& one, const membership_record& other) {
    // The fields after the first four only break ties with corrupted records, in an arbitrary but
    // deterministic order.
    const auto rank = [](const membership_record& it) {
        return std::tie(it.incarnation, it.joining, it.left, it.version, it.clients, it.node.name,
                        it.node.address, it.node.role);
    };
    return rank(other) < rank(one);
}

gossip_overlay::gossip_overlay(peer_spec self, std::uint64_t incarnation,
                               const overlay_options& options)
    : self_(std::move(self)),
      role_(options.role),
      options_(options),
      members_{self_.id},
      full_members_{self_.id},
      hub_(rank_of(role_, self_.id)) {
    membership_record record;
    record.node = self_;
    record.incarnation = incarnation;
    overlay_actions none;
    store(std::move(record), {}, none);
}

// ---- routing -----------------------------------------------------------------------------------

const membership_record* gossip_overlay::member(node_id id) const {
    const auto it = records_.find(id);
    return it == records_.end() || it->second.record.left ? nullptr : &it->second.record;
}

std::optional<node_id> gossip_overlay::next_hop(node_id destination) const {
    if (connected(destination)) return destination;
    if (role_ == overlay_role::guest) return server_for(destination);
    const membership_record* const current = member(destination);
    if (current == nullptr) return std::nullopt;
    if (wants_connection(*current) && role_ != overlay_role::client) return destination;
    return server_for(destination);
}

/// Returns a connected server that lists the destination; a client falls back to any server.
/// Rendezvous hashing (Thaler, Ravishankar, 1998) spreads the load and keeps a route stable while
/// its server is up.
std::optional<node_id> gossip_overlay::server_for(node_id destination) const {
    std::tuple<bool, std::uint64_t, node_id> best{false, 0, {}};
    for (const auto& [id, each] : peers_) {
        const membership_record* const current = member(id);
        if (each.role != overlay_role::server || current == nullptr) continue;
        const bool serves = std::ranges::binary_search(current->clients, destination);
        if (!serves && role_ == overlay_role::server) continue;
        best = std::max(best, {serves, mix_bits(id.bits() ^ mix_bits(destination.bits())), id});
    }
    if (std::get<node_id>(best) == node_id{}) return std::nullopt;
    return std::get<node_id>(best);
}

bool gossip_overlay::wants_connection(const membership_record& other) const {
    if (other.left || other.node.id == self_.id) return false;
    const auto role = role_of(other.node);
    return role && may_connect(role_, *role) &&
           (role_ != overlay_role::server || *role == overlay_role::server);
}

std::vector<node_id> gossip_overlay::neighbours() const {
    std::vector<node_id> result;
    for (const auto& [id, each] : records_) {
        if (!has_left() && wants_connection(each.record)) result.push_back(id);
    }
    return result;
}

std::vector<peer_spec> gossip_overlay::contacts() const {
    std::vector<peer_spec> others;
    for (const auto& [id, each] : records_) {
        if (id != self_.id && !each.record.left) others.push_back(each.record.node);
    }
    return others;
}

std::vector<peer_spec> gossip_overlay::absent() const {
    std::vector<peer_spec> down = contacts();
    std::erase_if(down, [&](const peer_spec& each) { return connected(each.id); });
    return down;
}

// ---- events ------------------------------------------------------------------------------------

overlay_actions gossip_overlay::handle(const overlay_event& event) {
    overlay_actions out;
    event_peer_ = {};
    check_all_ = overdue_ = false;
    std::visit([&](const auto& each) { on(each, out); }, event);
    sync_peers(out);
    sync_guests(out);
    if (agreeing_ != peers_.size() || guests_agreeing_ != guests_.size())
        out.tick = options_.exchange_every;
    return out;
}

void gossip_overlay::on(const overlay_started&, overlay_actions& out) {
    for (const peer_spec& contact : std::exchange(options_.contacts, {}))
        on(join_asked{contact}, out);
}

void gossip_overlay::on(const join_asked& request, overlay_actions& out) {
    const node_id id = request.contact.id;
    if (is_self(request.contact, self_)) return;
    if (has_left()) {
        membership_record record = own();
        record.left = false;
        ++record.joining;
        store(std::move(record), {}, out);
        for (const auto& [other, each] : peers_) update_client(other, true, out);
        for (const auto& [other, each] : guests_) update_client(other, true, out);
    }
    if (id != node_id{}) {
        contacts_.insert(id);
        if (!requested_.insert(id).second) return;
    }
    out.connect.push_back(request.contact);
}

void gossip_overlay::on(const leave_asked& request, overlay_actions& out) {
    if (request.who == self_.id) return depart(out);
    const membership_record* const current = member(request.who);
    if (has_left() || current == nullptr) return;
    // That incarnation announces its departure itself.
    if (request.life != 0 && current->incarnation >= request.life) return;
    membership_record record = *current;
    record.left = true;
    store(std::move(record), {}, out);
}

void gossip_overlay::on(const peer_found& event, overlay_actions& out) {
    const node_id id = event.peer.id;
    const auto role = role_of(event.peer);
    if (id == node_id{} || id == self_.id) return;
    if (!role || !may_connect(role_, *role)) return disconnect(id, out);
    remove_peer(id);
    if (*role == overlay_role::guest) {
        guests_[id] = {};  // the guest starts the exchange
        mark_met(id);
        return update_client(id, true, out);
    }
    peer& other = peers_[id];
    other.role = *role;
    mark_met(id);
    // A restarted peer syncs with its hub, so the hub must not assume that it is up to date.
    const bool in_sync =
        vouched_for(id) && (!is_hub() || records_.at(id).record.incarnation == event.incarnation);
    if (in_sync) set_synced(other, log_end());
    if (rank_of(*role, id) < hub_) set_hub(rank_of(*role, id));
    update_client(id, true, out);
    event_peer_ = id;
}

void gossip_overlay::on(const peer_lost& event, overlay_actions& out) {
    if (!remove_peer(event.peer)) return;
    update_client(event.peer, false, out);
    release(event.peer, out);
}

void gossip_overlay::on(const overlay_tick&, overlay_actions&) {
    const auto hub = peers_.find(hub_.second);
    hub_is_silent_ = hub != peers_.end() && hub->second.pending_digest != 0;
    // Any message may have been lost, including the hub's confirmation.
    for (auto& [id, each] : peers_) each.pending_digest = 0;
    retry_silent_guests();
    if (hub != peers_.end() && !vouched_for_all()) set_synced(hub->second, 0);
    check_all_ = overdue_ = true;
}

void gossip_overlay::on(const peer_said& event, overlay_actions& out) {
    event_peer_ = event.from;
    if (event.from == hub_.second) hub_is_silent_ = false;
    // Verify checksums: a corrupted member would be dialled and gossiped indefinitely.
    if (const auto news = verified<membership_news>(*event.type, *event.content)) {
        if (has_left()) return on_message_after_leave(event.from, *news, out);
        on_message(event.from, *news, out);
    } else if (const auto equal = verified<membership_equal>(*event.type, *event.content)) {
        on_message(event.from, *equal);
    } else {
        out.understood = false;
    }
}

// ---- membership state --------------------------------------------------------------------------

/// Requires: `record` is newer than the stored one.
void gossip_overlay::store(membership_record record, node_id source, overlay_actions& out) {
    const node_id id = record.node.id;
    const auto [pos, is_new] = records_.try_emplace(id);
    if (is_new) remember_name_of(record.node);
    entry& slot = pos->second;
    // Redial a node that came back at another address.
    if (!is_new && !(slot.record.node == record.node)) requested_.erase(id);
    const bool was_member = !is_new && !slot.record.left;
    payload bytes;
    encode(bytes, record);
    digest_ -= slot.digest;
    on_record_change(id, slot.record, record);
    slot = {std::move(record), digest_of(bytes.bytes()), log_end() + 1, source, slot.met};
    digest_ += slot.digest;
    if (connected(id)) mark_met(id);
    if (id == self_.id) own_ = &slot;
    changes_.push_back(id);
    if (changes_.size() > 1000 + 4 * records_.size()) {
        log_start_ = log_end();
        changes_.clear();
    }
    agreeing_ = 0;
    check_all_ = true;
    if (id == self_.id) return;
    const bool belongs = !slot.record.left;
    set_listed(full_members_, id, belongs && role_of(slot.record.node) != overlay_role::guest);
    if (was_member != belongs) {
        set_listed(members_, id, belongs);
        (belongs ? out.joined : out.left).push_back(id);
    }
    if (wants_connection(slot.record) && requested_.insert(id).second)
        out.connect.push_back(slot.record.node);
    release(id, out);
}

bool gossip_overlay::is_plausible(node_id source, const membership_record& claim) const {
    const std::uint64_t factor = claim.node.id == source || claim.node.id == self_.id ? 2 : 1;
    if (claim.joining > factor * joining_max || claim.incarnation > factor * incarnation_max)
        return false;
    if (self_.address.empty() || claim.node.id == source || records_.contains(claim.node.id))
        return true;
    return records_.size() - met_ < 1'000 + 4 * met_;
}

void gossip_overlay::mark_met(node_id id) {
    const auto it = records_.find(id);
    if (it != records_.end() && !std::exchange(it->second.met, true)) ++met_;
}

void gossip_overlay::depart(overlay_actions& out) {
    if (has_left()) return;
    membership_record record = own();
    record.left = true;
    record.clients.clear();
    std::erase(members_, self_.id);
    out.left.insert(out.left.end(), members_.begin(), members_.end());
    members_ = full_members_ = {self_.id};
    servers_.clear();
    servers_digest_ = 0;
    records_.clear();
    met_ = 0;
    digest_ = 0;
    store(std::move(record), {}, out);
    for (const node_id each : boost::container::flat_set<node_id>(requested_)) release(each, out);
}

void gossip_overlay::on_message(node_id source, const membership_news& message,
                                overlay_actions& out) {
    const position before = log_end();
    for (const membership_record& each : message.records) {
        const auto it = records_.find(each.node.id);
        if (!is_plausible(source, each)) continue;
        if (each.node.id == self_.id) {
            on_own_record(each, out);
            if (has_left()) return;
        } else if (each.node.id != node_id{} &&
                   (it == records_.end() || newer(each, it->second.record))) {
            store(each, source, out);
        }
    }
    contacts_.erase(source);
    release(source, out);
    if (!connected(source)) return;
    // The peer knows that it has left and waits for the disconnect.
    if (reports_left(message, source) && member(source) == nullptr) return disconnect(source, out);
    if (guests_.contains(source))
        return on_guest_message(source, message, log_end() != before, out);
    peer& other = peers_.at(source);
    const bool answered = message.answers != 0 && message.answers == other.pending_digest;
    if (message.digest == digest_) {
        set_synced(other, log_end());
        other.pending_digest = 0;
        return send_equal(source, out);
    }
    // If both sides sent news at once, only one answers. This node repeats lost news only while it
    // believes that the peer is out of date, so otherwise it cannot wait for an answer.
    const bool awaits_answer = other.pending_digest != 0 && other.synced != log_end();
    if (!answered && awaits_answer && self_.id < source) return;
    // The delta was not enough, so send the full state.
    if (answered && message.answers == digest_ && log_end() == before) set_synced(other, 0);
    send_news(source, other, message.digest, out);
}

void gossip_overlay::on_message_after_leave(node_id source, const membership_news& message,
                                            overlay_actions& out) {
    for (const membership_record& each : message.records) {
        if (each.node.id != self_.id || !is_plausible(source, each) || !newer(each, own()))
            continue;
        membership_record record = own();
        record.incarnation = each.incarnation;
        record.joining = each.joining;
        store(std::move(record), {}, out);
    }
    if (reports_left(message, source)) return disconnect(source, out);
    if (reports_left(message, self_.id)) return;
    if (guests_.contains(source)) return notify_guest(source, message.digest, out);
    const auto sender = peers_.find(source);
    if (sender != peers_.end()) send_news(source, sender->second, message.digest, out);
}

/// Peers only echo this node's record, so a newer one is a removal or is corrupted.
void gossip_overlay::on_own_record(const membership_record& claim, overlay_actions& out) {
    if (!newer(claim, own())) return;
    if (claim.left && same_incarnation(claim, own())) return depart(out);
    membership_record record = own();
    record.incarnation = claim.incarnation;
    record.joining = claim.joining + 1;
    store(std::move(record), {}, out);
}

void gossip_overlay::on_message(node_id source, const membership_equal& message) {
    if (guests_.contains(source)) return on_guest_message(source, message);
    const auto sender = peers_.find(source);
    if (sender == peers_.end()) return;
    peer& other = sender->second;
    if (message.digest == other.pending_digest) {
        set_synced(other, std::max(other.synced, other.pending_position));
        other.pending_digest = 0;
    }
    if (message.digest != digest_) return;
    set_synced(other, log_end());
    if (!message.all || vouched_for_all()) return;
    vouched_ = message;
    check_all_ = true;
    for (auto& [id, each] : peers_) {
        if (vouched_for(id)) set_synced(each, log_end());
    }
}

/// Updates the list of connected clients in a server's record.
void gossip_overlay::update_client(node_id client, bool connected, overlay_actions& out) {
    if (role_ != overlay_role::server || has_left()) return;
    const bool serves =
        connected && (guests_.contains(client) || peers_.at(client).role == overlay_role::client);
    if (std::ranges::binary_search(own().clients, client) == serves) return;
    membership_record record = own();
    set_listed(record.clients, client, serves);
    ++record.version;
    store(std::move(record), {}, out);
}

// ---- dissemination -----------------------------------------------------------------------------

void gossip_overlay::set_synced(peer& other, position end) {
    if (other.synced == log_end()) --agreeing_;
    other.synced = end;
    if (other.synced == log_end()) ++agreeing_;
}

/// Whether the hub has confirmed that this member reached the current state.
bool gossip_overlay::vouched_for(node_id id) const {
    return vouched_.digest == digest_ && member(id) != nullptr &&
           !std::ranges::binary_search(vouched_.besides, id);
}

void gossip_overlay::set_hub(const hub_rank& hub) {
    hub_ = hub;
    hub_is_silent_ = false;
    check_all_ = true;
}

/// A first request carries only this node's record, because the peer is usually up to date.
std::vector<membership_record> gossip_overlay::records_for(node_id target, const peer& other,
                                                           bool is_request) const {
    if (is_request && other.synced == 0) return {own()};
    std::vector<membership_record> records;
    const auto take = [&](const entry& each) {
        if (other.synced == 0 || each.source != target) records.push_back(each.record);
    };
    if (other.synced < log_start_) {
        for (const auto& [id, each] : records_) {
            if (each.changed > other.synced) take(each);
        }
        return records;
    }
    for (position index = other.synced; index < log_end(); ++index) {
        const auto it = records_.find(changes_[index - log_start_]);
        if (it != records_.end() && it->second.changed == index + 1) take(it->second);
    }
    return records;
}

void gossip_overlay::send_news(node_id target, peer& other, std::uint64_t answers,
                               overlay_actions& out) {
    const membership_news news{records_for(target, other, answers == 0), digest_, answers};
    out.messages.push_back(overlay_message::of(target, checked(news)));
    other.pending_digest = digest_;
    other.pending_position = log_end();
}

void gossip_overlay::send_equal(node_id target, overlay_actions& out) {
    const bool all = vouched_for_all();
    const membership_equal equal{digest_, all, all ? vouched_.besides : std::vector<node_id>{}};
    out.messages.push_back(overlay_message::of(target, checked(equal)));
}

void gossip_overlay::sync_if_needed(const peer_map::iterator& target, overlay_actions& out) {
    if (target == peers_.end()) return;
    auto& [id, other] = *target;
    if (other.pending_digest == 0 && other.synced != log_end() &&
        (syncs_with_all() || id == hub_.second))
        send_news(id, other, 0, out);
}

void gossip_overlay::sync_peers(overlay_actions& out) {
    if (check_all_ && syncs_with_all()) {
        for (auto each = peers_.begin(); each != peers_.end(); ++each) sync_if_needed(each, out);
    } else if (check_all_) {
        sync_if_needed(peers_.find(hub_.second), out);
    } else if (syncs_with_all() || event_peer_ == hub_.second) {
        sync_if_needed(peers_.find(event_peer_), out);
    }
    const bool must_vouch = is_hub() && !has_left() && !peers_.empty() && !vouched_for_all();
    if (must_vouch && (agreeing_ == peers_.size() || overdue_)) vouch(out);
}

/// Announces that all members have this state, except disconnected or unresponsive ones.
void gossip_overlay::vouch(overlay_actions& out) {
    vouched_ = {digest_, true, {}};
    std::vector<node_id> recipients;
    for (const node_id each : full_members_) {
        if (each == self_.id) continue;
        const auto it = peers_.find(each);
        const bool agrees = it != peers_.end() && it->second.synced == log_end();
        (agrees ? recipients : vouched_.besides).push_back(each);
    }
    if (full_members_.size() < 3) return;
    for (const node_id each : recipients) send_equal(each, out);
}

// ---- connections -------------------------------------------------------------------------------

/// Returns false if it was not connected.
bool gossip_overlay::remove_peer(node_id id) {
    if (remove_guest(id)) return true;
    const auto it = peers_.find(id);
    if (it == peers_.end()) return false;
    if (it->second.synced == log_end()) --agreeing_;
    peers_.erase(it);
    if (id != hub_.second) return true;
    hub_rank first = rank_of(role_, self_.id);
    for (const auto& [each, other] : peers_) first = std::min(first, rank_of(other.role, each));
    set_hub(first);
    return true;
}

void gossip_overlay::disconnect(node_id id, overlay_actions& out) {
    if (remove_peer(id)) update_client(id, false, out);
    requested_.erase(id);
    contacts_.erase(id);
    out.disconnect.push_back(id);
}

/// Stops dialling a former member. A connected one must first learn of its removal.
void gossip_overlay::release(node_id id, overlay_actions& out) {
    if (!requested_.contains(id) || connected(id)) return;
    const auto it = records_.find(id);
    const bool left = it != records_.end() && it->second.record.left;
    if (!has_left() && (!left || contacts_.contains(id))) return;
    out.disconnect.push_back(id);
    requested_.erase(id);
}

}  // namespace partita::detail

namespace partita {
namespace {

std::unique_ptr<overlay> make(peer_spec self, std::uint64_t incarnation,
                              const overlay_options& options) {
    return std::make_unique<detail::gossip_overlay>(std::move(self), incarnation, options);
}

}  // namespace

constinit const overlay_row full_mesh_overlay{
    .name = "full-mesh", .has_roles = false, .takes_all = false, .make = make};

constinit const overlay_row client_server_overlay{
    .name = "client-server", .has_roles = true, .takes_all = false, .make = make};

}  // namespace partita
