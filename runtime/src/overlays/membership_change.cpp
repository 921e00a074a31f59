// Switching overlays on a running node.

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <utility>

#include <partita/runtime/context_access.hpp>
#include <partita/text/list.hpp>

#include "overlays/membership_actor.hpp"
#include "overlays/overlay_succession.hpp"

namespace partita {
namespace detail {
namespace {

constexpr duration review_every = std::chrono::seconds(1);
/// How long to wait for peers to announce the new overlay before starting it.
constexpr duration begin_within = std::chrono::seconds(3);
/// Minimum overlap, so that messages in flight arrive and the new overlay can form.
constexpr duration overlap = std::chrono::seconds(10);
constexpr std::size_t contacts_max = 10;

std::string text_of(const overlay_options& options) {
    return row_of(options).has_roles ? std::string(row_of(options).name) : to_text(options);
}

/// The low bits of a version are a digest; the high bits count changes.
constexpr int digest_bits = 24;

/// Later changes get greater versions, and concurrent changes different ones.
std::uint64_t version_after(std::uint64_t last, const overlay_wish& wish, node_id origin) {
    const std::uint64_t digest = mix_bits(name_hash(wish.overlay) ^ mix_bits(origin.bits()));
    return ((last >> digest_bits) + 1) << digest_bits | digest >> (64 - digest_bits);
}

/// Rejects a version so far ahead that it could exhaust the version space.
bool may_follow(std::uint64_t version, std::uint64_t last) {
    constexpr std::uint64_t missed_max = 10'000;
    return version >> digest_bits <= (last >> digest_bits) + missed_max;
}

}  // namespace

membership_actor::generation* membership_actor::generation_of(std::uint64_t version) {
    const auto it = std::ranges::find(running_, version, &generation::version);
    return it == running_.end() ? nullptr : &*it;
}

// ---- announcing a switch -----------------------------------------------------------------------

void membership_actor::initiate(const overlay_wish& wish) {
    overlay_change update;
    update.version = version_after(change_.version, wish, home_.id);
    update.overlay = wish.overlay;
    update.given = wish.servers;
    const auto options = overlay_for_all(wish.overlay, home_.peers.ensure_switches().custom);
    if (!options) return;
    if (row_of(*options).has_roles && update.given.empty()) update.given = {home_.overlay->self()};
    if (row_of(*options).takes_all) {
        // With addresses, because a node need not have been connected to its successor.
        std::map<node_id, std::string> addresses{{home_.id, home_.overlay->self().address}};
        for (const generation& instance : running_) {
            for (const peer_spec& each : instance.protocol->contacts())
                addresses[each.id] = each.address;
        }
        for (const node_id each : home_.overlay->members())
            update.given.push_back(spec_of(each, addresses[each]));
    }
    adopt(update);
}

/// Returns false if the overlay is unknown.
bool membership_actor::adopt(const overlay_change& update) {
    const auto options = overlay_for_all(update.overlay, home_.peers.ensure_switches().custom);
    if (!options) return false;
    next_ = *options;
    change_ = update;
    for (const peer_spec& each : update.given) remember_name_of(each);
    home_.peers.switches->last_target = update.overlay;
    adopted_at_ = home_.now();
    switched_.clear();
    home_.peers.switches->in_progress = true;
    for (const node_id id : home_.peers.table.ids()) announce(id);
    schedule_review();
    return true;
}

handling membership_actor::on_announcement(const envelope& message) {
    const auto received = verified<overlay_change>(*message.type, message.payload);
    if (!received || message.link_from != message.source.node) return handling::undecodable;
    const overlay_change& update = *received;
    if (update.from.id != message.source.node || !may_follow(update.version, change_.version))
        return handling::undecodable;
    if (update.version > change_.version && !adopt(update)) return handling::undecodable;
    const bool needs_reply =
        update.version < change_.version || update.asks || (has_left_ && !update.leaves);
    if (needs_reply) announce(message.source.node);
    if (update.version != change_.version || change_.version == 0) return handling::handled;
    if (update.leaves) {
        // Overlays that the peer does not run would otherwise wait for it.
        switched_.erase(update.from.id);
        apply_to_all(leave_asked{update.from.id, update.life});
        return handling::handled;
    }
    switched_peer& peer = switched_[update.from.id];
    peer.spec = update.from;
    peer.links = update.links;
    report_peer(update.from.id);
    if (must_rejoin(update.from.id)) apply(running_.back(), join_asked{update.from});
    return handling::handled;
}

/// Two groups may have switched while partitioned, and now be connected only by an old overlay.
bool membership_actor::may_be_an_island(node_id other) const {
    if (!runs_newest() || has_left_) return false;
    const overlay& newest = *running_.back().protocol;
    const membership_strategy* const strategy = newest.strategy();
    if (strategy != nullptr) return detail::may_be_an_island(*strategy, other);
    return newest.knows_all() && !contains(newest.members(), other);
}

/// Whether this node tried to join `other` through an overlay that `other` has retired.
bool membership_actor::must_rejoin(node_id other) const {
    return may_be_an_island(other) && running_.back().protocol->members().size() == 1 &&
           !is_connected(other);
}

/// Returns false if there is no candidate.
bool membership_actor::join_one_of_another_island() {
    for (auto& [id, each] : switched_) {
        if (each.is_joined || !may_be_an_island(id)) continue;
        each.is_joined = true;
        apply(running_.back(), join_asked{each.spec});
        return true;
    }
    return false;
}

void membership_actor::announce(node_id peer, bool asks) {
    overlay_change update = change_;
    update.leaves = has_left_;
    update.life = home_.incarnation;
    update.from = home_.overlay->self();
    update.links = runs_newest() && running_.back().wanted.contains(peer);
    update.asks = asks && !has_left_;
    send(datagram_of(peer, checked(std::move(update))), 0);
}

/// Reports a connected peer to the newest overlay, if either side has requested the link. With
/// directed links the only sign of a request can be lost, so later any connection counts.
void membership_actor::report_peer(node_id peer) {
    const auto it = switched_.find(peer);
    const auto incarnation = home_.peers.table.incarnation_of(peer);
    if (it == switched_.end() || it->second.is_reported || !incarnation || !runs_newest()) return;
    const membership_strategy* const strategy = running_.back().protocol->strategy();
    const bool takes_any =
        succession_ == nullptr && strategy != nullptr && strategy->has_directed_links();
    if (!takes_any && !it->second.links && !running_.back().wanted.contains(peer)) return;
    it->second.is_reported = true;
    apply(running_.back(), peer_found{with_role(it->second.spec), *incarnation});
}

peer_spec membership_actor::with_role(peer_spec node) const {
    node.role.clear();
    if (!row_of(next_).has_roles) return node;
    const bool serves = std::ranges::any_of(change_.given, [&](const peer_spec& each) {
        return each.id != node_id{} ? each.id == node.id : each.address == node.address;
    });
    node.role = serves ? "server" : "client";
    return node;
}

// ---- switching ---------------------------------------------------------------------------------

void membership_actor::schedule_review() {
    if (review_ != timer_id{}) return;
    review_ = start_timer(review_every, home_.encoded(overlay_review{}));
}

/// Repeats unconfirmed announcements and advances the switch when a step is due.
void membership_actor::review() {
    if (has_left_) return;  // resumed by the first connection after a rejoin
    const time_point now = home_.now();
    const auto connected = home_.peers.table.ids();
    bool all_switched = true;
    for (const node_id id : connected) {
        if (switched_.contains(id)) continue;
        all_switched = false;
        announce(id, true);
    }
    if (all_switched || now - adopted_at_ >= begin_within) start_newest();
    const bool has_overlapped = runs_newest() && now - adopted_at_ >= overlap;
    const bool has_formed = has_overlapped && running_.back().protocol->members().size() > 1;
    // The initial contacts may be down by now.
    if (has_overlapped && !has_formed && !switched_.empty())
        apply(running_.back(), join_asked{switched_.begin()->second.spec});
    const bool is_joining =
        succession_ != nullptr && now - adopted_at_ >= begin_within && join_one_of_another_island();
    if (succession_ != nullptr && all_switched && has_formed && !is_joining) retire_old_overlays();
    // An isolated node needs no timer: the next peer is notified when it connects.
    if (!connected.empty() && (!all_switched || succession_ != nullptr)) schedule_review();
}

/// Prefers peers that have switched. They may all leave before the overlay forms, so a short list
/// also gets contacts of the previous overlay.
void membership_actor::add_contacts(bool is_limited) {
    std::vector<peer_spec>& contacts = next_.contacts;
    for (const auto& [id, peer] : switched_) contacts.push_back(peer.spec);
    if (!is_limited) return;
    if (contacts.size() > contacts_max) contacts.resize(contacts_max);
    std::vector<peer_spec> others = running_.back().protocol->contacts();
    if (others.empty()) return;
    const auto first = static_cast<std::ptrdiff_t>(mix_bits(home_.id.bits()) % others.size());
    std::rotate(others.begin(), others.begin() + first, others.end());  // spread the load
    for (peer_spec& each : others) {
        const auto matches = [&](const peer_spec& one) {
            return one.id == each.id && (each.id != node_id{} || one.address == each.address);
        };
        if (contacts.size() >= 2 * contacts_max) return;
        if (std::ranges::none_of(contacts, matches)) contacts.push_back(std::move(each));
    }
}

void membership_actor::start_newest() {
    if (runs_newest() || has_left_) return;
    const overlay_row& row = row_of(next_);
    next_.contacts = change_.given;
    if (!row.has_roles && !row.takes_all) add_contacts(row.settings != nullptr);
    const peer_spec spec = with_role(home_.overlay->self());
    next_.role = spec.role == "server" ? overlay_role::server : overlay_role::client;
    std::unique_ptr<overlay> next = make_overlay(next_, spec, home_.options.incarnation);
    if (succession_ == nullptr) {
        auto succession =
            std::make_unique<overlay_succession>(std::move(home_.overlay), home_.peers.table);
        succession_ = succession.get();
        home_.overlay = std::move(succession);
    }
    running_.push_back({.version = change_.version, .protocol = next.get()});
    succession_->add(std::move(next));
    start(running_.back());
    for (const node_id id : home_.peers.table.ids()) report_peer(id);
}

/// Retires the old overlays once all connected peers run the newest.
void membership_actor::retire_old_overlays() {
    std::vector<node_id> members = home_.overlay->members();
    std::vector<peer_spec> absent;
    std::set<node_id> held;
    for (const node_id id : home_.peers.table.ids()) held.insert(id);
    for (generation& each : running_) {
        if (&each == &running_.back()) break;
        if (each.tick != timer_id{}) home_.ports.clock->cancel_timer(each.tick);
        for (peer_spec& down : each.protocol->absent()) absent.push_back(std::move(down));
        const std::vector<node_id> wanted = each.protocol->neighbours();
        const overlay_actions last = each.protocol->handle(leave_asked{home_.id});
        held.insert(wanted.begin(), wanted.end());
        held.insert(each.wanted.begin(), each.wanted.end());
        held.insert(last.disconnect.begin(), last.disconnect.end());
    }
    running_.erase(running_.begin(), std::prev(running_.end()));
    home_.overlay = succession_->take_last();
    succession_ = nullptr;
    home_.peers.switches->in_progress = false;
    generation& newest = running_.back();
    overlay_actions rest;
    if (newest.tick != timer_id{}) rest.tick = duration{0};  // keep the pending tick
    for (const node_id each : held) {
        if (each == home_.id || newest.wanted.contains(each)) continue;
        home_.peers.switches->retired_peers.insert(each);
        (newest.refused.contains(each) ? rest.disconnect : rest.release).push_back(each);
    }
    newest.refused.clear();
    update_members(members, home_.overlay->members(), rest);
    execute(newest, rest);
    for (const node_id id : home_.peers.table.ids()) report_peer(id);
    home_.neighbours_changed();
    for (const node_id each : rest.disconnect) {
        if (home_.is_watched_by_actors(each)) home_.watch(each);
    }
    // Absent members may have no other contact, so they learn of the switch only if dialled.
    for (peer_spec& each : absent) {
        if (!is_connected(each.id)) apply(newest, join_asked{std::move(each), true});
    }
}

bool membership_actor::is_wanted_by_others(const generation& one, node_id peer) const {
    return std::ranges::any_of(running_, [&](const generation& each) {
        if (&each == &one) return false;
        return each.version != 0 ? each.wanted.contains(peer)
                                 : contains(each.protocol->neighbours(), peer);
    });
}

/// Removes actions that would close a connection needed by another overlay. Returns the already
/// connected peers that the newest overlay now requests.
std::vector<node_id> membership_actor::reconcile(generation& instance, overlay_actions& actions) {
    std::vector<node_id> reportable;
    for (const peer_spec& each : actions.connect) {
        if (each.id == node_id{}) continue;
        instance.refused.erase(each.id);
        const bool is_new = instance.wanted.insert(each.id).second;
        const bool connected = is_connected(each.id);
        if (is_new && connected && instance.version == change_.version)
            reportable.push_back(each.id);
    }
    std::erase_if(actions.disconnect, [&](node_id each) {
        instance.wanted.erase(each);
        // A local disconnect produces no peer_lost, so reset the flag for the next connection.
        if (const auto it = switched_.find(each); it != switched_.end())
            it->second.is_reported = false;
        if (!is_wanted_by_others(instance, each)) return false;
        instance.refused.insert(each);
        return true;
    });
    std::erase_if(actions.release, [&](node_id each) {
        instance.wanted.erase(each);
        return is_wanted_by_others(instance, each);
    });
    if (succession_ != nullptr) succession_->refresh(actions);
    return reportable;
}

}  // namespace detail

// ---- public interface --------------------------------------------------------------------------

tl::expected<overlay_options, std::string> overlay_for_all(std::string_view text,
                                                           std::span<const overlay_row> custom) {
    std::vector<std::string> names;
    for (const overlay_row& each : custom) names.emplace_back(each.name);
    for (const overlay_kind each : all_overlays()) {
        names.emplace_back(row_of(each).name);
        if (row_of(each).has_roles && row_of(each).name == text)
            return overlay_options{.kind = each};
    }
    const std::string_view name = text.substr(0, text.find(':'));
    auto options = parse_overlay(text, custom);
    if (options && !row_of(*options).has_roles) return options;
    if (!detail::contains(names, name)) {
        return tl::unexpected("overlay \"" + std::string(text) + "\": expected one of " +
                              joined(names));
    }
    if (!options) return options;
    return tl::unexpected("overlay \"" + std::string(text) + "\": expected \"" + std::string(name) +
                          "\" and who serves");
}

tl::expected<void, std::string> switch_overlay(node& instance, std::string_view overlay,
                                               const std::vector<peer_spec>& servers) {
    auto& home = static_cast<detail::live_node&>(instance);
    if (!home.overlay->dynamic())
        return tl::unexpected("node " + home.id.name() + " has no overlay that could change");
    const auto options = overlay_for_all(overlay, home.peers.ensure_switches().custom);
    if (!options) return tl::unexpected(options.error());
    if (!servers.empty() && !row_of(*options).has_roles) {
        return tl::unexpected("overlay \"" + std::string(overlay) +
                              "\" has no servers: expected client-server");
    }
    if (row_of(*options).takes_all && !home.overlay->knows_all()) {
        return tl::unexpected("overlay \"" + std::string(overlay) +
                              "\" needs the full membership, but views here are partial: expected "
                              "to go by full-mesh");
    }
    const actor_id manager = actor_id::named(home.id, membership_name);
    home.send(manager, manager, overlay_wish{detail::text_of(*options), servers});
    return {};
}

tl::expected<void, std::string> switch_overlay(context& self, std::string_view overlay,
                                               const std::vector<peer_spec>& servers) {
    return switch_overlay(detail::context_access::node_of(self), overlay, servers);
}

overlay_state overlay_state_of(const node& instance) {
    const auto& switches = static_cast<const detail::live_node&>(instance).peers.switches;
    return switches ? overlay_state{switches->last_target, switches->in_progress} : overlay_state{};
}

void know_overlays(node& instance, std::span<const overlay_row> custom) {
    if (custom.empty()) return;
    auto& home = static_cast<detail::live_node&>(instance);
    home.peers.ensure_switches().custom.assign(custom.begin(), custom.end());
}

}  // namespace partita
