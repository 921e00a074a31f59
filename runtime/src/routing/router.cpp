#include "routing/router.hpp"

#include <algorithm>

#include <partita/runtime/detail/delivery_stamp.hpp>

#include "broadcast/pacer.hpp"
#include "decoded.hpp"
#include "live_node.hpp"
#include "overlays/common.hpp"

namespace partita::detail {
namespace {

/// The router's own timer.
struct routes_due {};
PARTITA_MESSAGE(routes_due)

constexpr duration search_max = std::chrono::seconds(5);
constexpr duration lookup_pause_least = std::chrono::milliseconds(20);
constexpr duration lookup_pause_most = std::chrono::milliseconds(250);
constexpr duration probe_timeout = std::chrono::seconds(1);
/// A node is lost after this many unanswered probes.
constexpr int unanswered_max = 3;
/// Of routes, and of versions. A full table starts again; its entries are found again.
constexpr std::size_t table_max = 1'000'000;

}  // namespace

// ---- routes ------------------------------------------------------------------------------------

std::optional<node_id> router::next_hop(node_id target) const {
    const node_id* const hop = routes_.find(target.bits());
    return hop != nullptr && home_.is_neighbour(*hop) ? std::optional(*hop) : std::nullopt;
}

void router::learn(node_id target, node_id neighbour) {
    if (target == home_.id) return;
    if (routes_.size() >= table_max) routes_.clear();
    routes_.insert(target.bits()).value = neighbour;
    const auto it = searches_.find(target);
    if (it == searches_.end()) return;
    it->second.excluded_hop = {};
    if (!has_route(target, it->second)) return;
    end_search(target, true);
    update_timer();
}

bool router::has_route(node_id target, const search& state) const {
    const auto hop = home_.next_hop(target);
    return hop && hop != state.excluded_hop;
}

void router::refresh() {
    std::vector<node_id> found;
    for (const auto& [target, state] : searches_) {
        if (has_route(target, state)) found.push_back(target);
    }
    for (const node_id each : found) end_search(each, true);
    update_timer();
}

bool router::is_overtaken(const envelope& message) {
    if (versions_.size() >= table_max) versions_.clear();
    std::uint64_t& newest = versions_.insert(queue_gate::subject_of(message)).value;
    newest = std::max(newest, message.delivery->version);
    return message.delivery->version < newest;
}

// ---- searches ----------------------------------------------------------------------------------

router::search& router::search_for(node_id target) {
    const auto [it, is_new] = searches_.try_emplace(target);
    if (is_new) {
        it->second.start = home_.now();
        look_up(target, it->second);
    }
    return it->second;
}

void router::await_route(envelope_ptr&& message) {
    search& state = search_for(message->destination.node);
    const bool is_own = message->source.node == home_.id;
    if (!is_own && message->link_from != home_.id) state.excluded_hop = message->link_from;
    const std::uint64_t weight = weight_of(*message);
    if (!(is_own && message->is_paced) && state.bytes != 0 &&
        state.bytes + weight > home_.options.limits.unacknowledged)
        return home_.lose(*message, "too many wait for a way");
    state.bytes += weight;
    state.waiting.push_back(std::move(message));
    update_timer();
}

/// Lookups are repeated, because the survey may be unfinished or broken, or a message lost.
void router::look_up(node_id target, search& state) {
    const time_point now = home_.now();
    const duration waited = now - state.start;
    lookups_due_.erase({state.due, target});
    state.due = later(now, std::clamp(waited, lookup_pause_least, lookup_pause_most));
    lookups_due_.emplace(state.due, target);
    // A link of the survey can lose messages and still be connected.
    if (waited >= survey_.patience()) survey_.renew();
    forward({home_.id, target}, {});
}

void router::forward(const way_lookup& lookup, node_id previous) {
    const auto hop = home_.is_neighbour(lookup.wanted) && lookup.wanted != previous
                         ? std::optional(lookup.wanted)
                         : survey_.way_to(lookup.wanted);
    if (!hop || hop == previous || !home_.is_neighbour(*hop) || lookup.hops == UINT8_MAX)
        return survey_.renew();
    const auto hops = static_cast<std::uint8_t>(lookup.hops + 1);
    home_.send_own({{*hop, 0}, broadcast_channel}, way_lookup{lookup.origin, lookup.wanted, hops});
}

void router::end_search(node_id target, bool has_route) {
    auto entry = searches_.extract(target);
    if (!entry) return;
    lookups_due_.erase({entry.mapped().due, target});
    for (envelope_ptr& each : entry.mapped().waiting) {
        if (has_route) {
            home_.resume(std::move(each));
        } else {
            home_.lose(*each, "no route");
        }
    }
}

std::uint64_t router::messages_pending() const {
    std::uint64_t count = 0;
    for (const auto& [target, each] : searches_) {
        for (const envelope_ptr& message : each.waiting) count += is_last_copy(*message) ? 1 : 0;
    }
    return count;
}

void router::drop_in_crash() {
    // A send hook may crash the node while a search is being used.
    for (auto& [target, state] : searches_) {
        for (const envelope_ptr& each : std::exchange(state.waiting, {}))
            home_.drop_in_crash(*each);
    }
}

// ---- liveness probes ---------------------------------------------------------------------------

void router::set_probe_due(node_id peer, probed_node& state, time_point due) {
    probes_due_.erase({state.due, peer});
    state.due = due;
    probes_due_.emplace(due, peer);
}

void router::probe(node_id peer, duration delay) {
    const time_point due = later(home_.now(), delay);
    probed_node& state = probed_.try_emplace(peer, probed_node{due}).first->second;
    set_probe_due(peer, state, std::min(state.due, due));
    update_timer();
}

void router::send_probe(node_id peer) {
    probed_node& state = probed_.at(peer);
    const int unanswered = state.unanswered++;
    if (unanswered == unanswered_max || !home_.is_watched_by_actors(peer)) {
        probes_due_.erase({state.due, peer});
        probed_.erase(peer);
        if (unanswered == unanswered_max) home_.node_lost(peer);
        return;
    }
    set_probe_due(peer, state, later(home_.now(), probe_timeout));
    if (unanswered != 0) forget(peer);
    if (home_.next_hop(peer))
        return home_.send_own({{peer, 0}, broadcast_channel}, way_question{peer});
    search_for(peer);
}

void router::on_answer(node_id peer, std::uint64_t incarnation) {
    const auto it = probed_.find(peer);
    if (it == probed_.end()) return;
    probed_node& state = it->second;
    const bool has_restarted = state.incarnation != 0 && state.incarnation != incarnation;
    state.unanswered = 0;
    state.incarnation = incarnation;
    set_probe_due(peer, state, later(home_.now(), probe_interval));
    if (has_restarted) home_.node_lost(peer);
}

// ---- events ------------------------------------------------------------------------------------

bool router::is_own(const envelope& message) {
    if (message.type == nullptr || message.destination.local != 0) return false;
    const message_type& type = *message.type;
    if (message.is_timer) return type == message_type_of<routes_due>;
    return type == message_type_of<way_survey> || type == message_type_of<way_report> ||
           type == message_type_of<way_lookup> || type == message_type_of<way_question> ||
           type == message_type_of<way_answer>;
}

/// Returns false if the message does not decode.
bool router::handle(const envelope& message) {
    const node_id sender = message.source.node;
    const way_answer own{home_.options.incarnation};
    if (const auto flood = verified<way_survey>(*message.type, message.payload)) {
        survey_.hear(sender, *flood);
    } else if (const auto report = decoded<way_report>(message)) {
        survey_.hear(sender, *report);
    } else if (const auto lookup = decoded<way_lookup>(message)) {
        if (lookup->origin == home_.id) return true;  // two surveys have led it in a circle
        learn(lookup->origin, sender);
        if (lookup->wanted != home_.id) forward(*lookup, sender);
        if (lookup->wanted == home_.id)
            home_.send_own({{lookup->origin, 0}, broadcast_channel}, own);
    } else if (decoded<way_question>(message)) {
        home_.send_own({{sender, 0}, broadcast_channel}, own);
    } else if (const auto answer = decoded<way_answer>(message)) {
        on_answer(sender, answer->life);  // its arrival has established the route
    } else {
        return false;
    }
    return true;
}

void router::tick() {
    const time_point now = home_.now();
    survey_.tick();
    while (!home_.stopping && !lookups_due_.empty() && lookups_due_.begin()->first <= now) {
        const node_id target = lookups_due_.begin()->second;
        search& state = searches_.at(target);
        const bool is_found = has_route(target, state);
        if (is_found || now - state.start >= search_max) {
            end_search(target, is_found);
        } else {
            look_up(target, state);
        }
    }
    while (!home_.stopping && !probes_due_.empty() && probes_due_.begin()->first <= now)
        send_probe(probes_due_.begin()->second);
}

void router::take(const envelope& message) {
    const event_id before = home_.current_event;
    if (message.is_timer) {
        timer_.id = {};
        tick();
    } else {
        home_.record_delivery(message, message.destination, event_kind::deliver);
        if (!handle(message)) home_.drop(message, "does not decode");
    }
    update_timer();
    home_.current_event = before;
}

void router::update_timer() {
    std::optional<time_point> due = survey_.next_due();
    for (const deadlines* const each : {&lookups_due_, &probes_due_}) {
        if (!each->empty()) due = earlier(due, each->begin()->first);
    }
    home_.set_deadline(timer_, due, [this] {
        envelope_ptr message = home_.encoded(routes_due{});
        message->channel = broadcast_channel;
        return message;
    });
}

}  // namespace partita::detail
