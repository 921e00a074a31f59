#include "node_group.hpp"

#include <sys/resource.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <utility>

#include <partita/runtime/names.hpp>
#include <partita/text/quote.hpp>

#include "node_thread.hpp"
#include "protocol/type_table.hpp"
#include "system.hpp"

namespace partita::detail {
namespace {

std::shared_ptr<const channel_table> table_of(std::vector<channel_options> declared) {
    if (std::ranges::none_of(declared, [](const auto& it) { return it.name.empty(); }))
        declared.emplace_back();
    return std::make_shared<const channel_table>(std::move(declared));
}

/// The limit per handshake stage. Leaves half of the free file descriptors for members.
std::size_t unauthenticated_max(const socket_limits& limits, std::size_t connections) {
    constexpr std::size_t ceiling = 512;
    constexpr std::size_t other_files = 16;
    rlimit files{};
    const bool has_limit =
        ::getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur != RLIM_INFINITY;
    if (!has_limit) return std::min(ceiling, limits.connections_max);
    const std::size_t used = std::min<std::size_t>(connections + other_files, files.rlim_cur);
    const std::size_t share = std::max<std::size_t>((files.rlim_cur - used) / 4, 1);
    return std::min({ceiling, share, limits.connections_max});
}

}  // namespace

node_group::node_group(const socket_node_options& settings, std::optional<tls_context> tls_state)
    : options(settings),
      channels(table_of(settings.channels)),
      tls(std::move(tls_state)),
      seed(settings.seed ? *settings.seed : secure_random<std::uint64_t>()),
      own_incarnation_(settings.incarnation),
      incarnation_(own_incarnation_.number()),
      // From the clock, so that a number of an earlier process does not occur again.
      last_turn_(
          static_cast<std::uint64_t>(std::chrono::system_clock::now().time_since_epoch().count())),
      unauthenticated_(unauthenticated_max(settings.limits, 0)) {
    self.id = node_id(settings.name);
    self.name = settings.name;
    self.role = settings.role;
    remember_name(settings.name);
    declare_channel(membership_channel.name);
    for (const channel_options& each : channels->declared()) declare_channel(each.name);
}

void node_group::log(const std::string& line) const {
    const time_point now(
        std::chrono::duration_cast<duration>(std::chrono::steady_clock::now().time_since_epoch()));
    std::optional<std::string> text;
    {
        const std::lock_guard guard(log_mutex_);
        text = log_gate_.pass(line, now);
    }
    if (text) write_log(*text);
}

void node_group::write_log(const std::string& line) const {
    if (options.log) return options.log(self.name + ": " + line);
    std::fprintf(stderr, "%s: %s\n", self.name.c_str(), line.c_str());
}

void node_group::count_loss(std::string_view reason, const std::string& subject,
                            std::uint64_t count) {
    if (losses_.add(reason, subject, count)) first_thread().plan_loss_log();
}

void node_group::log_losses() {
    for (const std::string& line : losses_.take_lines()) write_log(escaped(line));
}

// ---- incarnations ------------------------------------------------------------------------------

result<void> node_group::store_incarnation_in(const std::string& directory) {
    auto status = own_incarnation_.store_in(directory, incarnation_limit());
    incarnation_ = own_incarnation_.number();
    return status;
}

std::optional<refusal> node_group::admit(const node_identity& remote, const lane_identity& lane,
                                         bool accepted) {
    const std::lock_guard guard(mutex_);
    if (accepted && authenticated_ >= options.limits.connections_max) {
        return refusal{refusal_code::too_many_connections,
                       "node " + self.name + " has as many connections as it accepts"};
    }
    if (lane.channel == guest_lane) {
        if (options.serve) return std::nullopt;
        return refusal{refusal_code::unknown_channel, "node " + self.name + " answers no guests"};
    }
    remember_name(remote.node);
    return incarnations_.admit(remote, incarnation_limit(),
                               [this](node_id peer) { return connections_.contains(peer); });
}

void node_group::outlived_by(std::uint64_t incarnation) {
    {
        const std::lock_guard guard(mutex_);
        if (!own_incarnation_.advance_past(incarnation, incarnation_limit())) return;
        incarnation_ = own_incarnation_.number();
    }
    log("a peer knows a later incarnation of this node; continuing with a higher number");
    for (const auto& each : threads) each->post_to_links(&outbound_links::adopt_incarnation);
}

// ---- names -------------------------------------------------------------------------------------

void node_group::name_changed(std::uint64_t digest, std::uint32_t thread, bool taken) {
    const std::lock_guard guard(mutex_);
    if (taken) {
        names_[digest] = thread;
        return;
    }
    const auto it = names_.find(digest);
    if (it != names_.end() && it->second == thread) names_.erase(it);
}

std::optional<std::uint32_t> node_group::thread_of(std::uint64_t digest) const {
    const std::lock_guard guard(mutex_);
    const auto it = names_.find(digest);
    return it == names_.end() ? std::nullopt : std::optional(it->second);
}

// ---- routes ------------------------------------------------------------------------------------

void node_group::publish(const std::shared_ptr<const route_table>& table) {
    {
        const std::lock_guard guard(mutex_);
        routes_ = table;
    }
    for (const auto& each : threads) {
        if (each->is_first()) continue;
        each->post_action([thread = each.get(), table](node&) { thread->take_routes(table); });
    }
}

std::shared_ptr<const node_group::route_table> node_group::routes() const {
    const std::lock_guard guard(mutex_);
    return routes_;
}

// ---- which peers can be reached ----------------------------------------------------------------

void node_group::notify_node(const peer_change& change) const {
    first_thread().post_action([this, change](node&) {
        first_thread().hear(change);
        if (change.what != peer_change::kind::down) return;
        // A new connection may have been reported while this event was queued.
        if (const auto again = up_event(change.peer.id)) first_thread().hear(*again);
    });
}

std::optional<peer_change> node_group::up_event(node_id peer) const {
    const std::lock_guard guard(mutex_);
    const auto it = peers_.find(peer);
    if (it == peers_.end() || !it->second.is_up) return std::nullopt;
    return peer_change{peer_change::kind::up, it->second.spec, it->second.incarnation, {}};
}

bool node_group::has_all_lanes(const peer_state& state, std::uint64_t hash) const {
    channel key;
    key.hash = hash;
    const auto it = state.open_lanes.find(hash);
    return it != state.open_lanes.end() && it->second == channels->of(key).parallelism;
}

node_group::peer_state* node_group::state_of(node_id peer, std::uint64_t incarnation) {
    peer_state& state = peers_[peer];
    if (incarnation < state.incarnation && !state.open_lanes.empty()) return nullptr;
    if (state.incarnation != incarnation) state = {};
    state.incarnation = incarnation;
    return &state;
}

bool node_group::mark_up(const peer_spec& peer, std::uint64_t incarnation) {
    const std::lock_guard guard(mutex_);
    peer_state* const state = state_of(peer.id, incarnation);
    if (state == nullptr) return false;
    state->spec = peer;
    state->down_reason.clear();
    return std::exchange(state->is_up, true);
}

std::uint64_t node_group::incarnation_of(node_id peer) const {
    const std::lock_guard guard(mutex_);
    const auto it = peers_.find(peer);
    return it == peers_.end() ? 0 : it->second.incarnation;
}

/// A channel is up once all its lanes are open. The peer is usually up already; it is not if this
/// connection replaces its last one.
void node_group::lane_opened(const peer_spec& peer, std::uint64_t incarnation, std::uint64_t hash) {
    std::unique_lock guard(mutex_);
    peer_state* const state = state_of(peer.id, incarnation);
    if (state == nullptr) return;
    state->down_reason.clear();
    ++state->open_lanes[hash];
    const bool was_up = std::exchange(state->is_up, true);
    if (!was_up) state->spec = peer;
    const bool is_complete = has_all_lanes(*state, hash);
    guard.unlock();
    if (!was_up) notify_node({peer_change::kind::up, peer, incarnation, {}});
    if (is_complete) notify_node({peer_change::kind::channel_up, peer, hash, {}});
}

/// A channel that lost only some lanes is slower, not down: their messages wait for reconnection.
void node_group::lane_lost(node_id peer, std::uint64_t incarnation, std::uint64_t hash,
                           const std::string& reason) {
    std::unique_lock guard(mutex_);
    peer_state& state = peers_[peer];
    const auto it = state.open_lanes.find(hash);
    if (state.incarnation != incarnation || it == state.open_lanes.end() || --it->second != 0)
        return;
    state.open_lanes.erase(it);
    const bool is_last = state.open_lanes.empty();
    if (is_last) state.down_reason = reason;
    if (!state.is_up) return;
    state.is_up = !is_last;
    guard.unlock();
    // Report the loss of the last channel only as the loss of the peer.
    if (is_last) return notify_node(peer_down(peer, "connection lost"));
    notify_node({peer_change::kind::channel_down, {peer, {}, {}, {}}, hash, {}});
}

void node_group::unreachable(node_id peer, std::uint64_t incarnation, const std::string& reason) {
    if (peer == node_id{}) return;
    std::unique_lock guard(mutex_);
    peer_state& state = peers_[peer];
    if (state.incarnation != incarnation || connections_.contains(peer) ||
        !state.down_reason.empty())
        return;
    state.down_reason = reason;
    state.is_up = false;
    guard.unlock();
    notify_node(peer_down(peer, reason));
}

void node_group::requested_again(node_id peer) {
    const std::lock_guard guard(mutex_);
    const auto it = peers_.find(peer);
    if (it != peers_.end() && it->second.open_lanes.empty()) it->second.down_reason.clear();
}

void node_group::not_found(node_id peer) {
    requested_again(peer);
    unreachable(peer, incarnation_of(peer), "its address is unknown");
}

void node_group::forget(node_id peer) {
    const std::lock_guard guard(mutex_);
    peers_.erase(peer);
}

std::string node_group::down_reason(node_id peer) const {
    const std::lock_guard guard(mutex_);
    const auto it = peers_.find(peer);
    return it == peers_.end() ? std::string() : it->second.down_reason;
}

// ---- accepted connections ----------------------------------------------------------------------

/// The returned number modulo the thread count is `thread`.
std::uint64_t node_group::on_accepted(const std::string& address, std::uint32_t thread) {
    const std::lock_guard guard(mutex_);
    const std::uint64_t number = ++last_number_ * threads.size() + thread;
    const std::size_t limit = unauthenticated_max(options.limits, counters.connections);
    while (const auto victim = unauthenticated_.shrink(limit)) evict(victim);
    evict(unauthenticated_.enter(number, address));
    return number;
}

void node_group::on_greeted(std::uint64_t number) {
    const std::lock_guard guard(mutex_);
    evict(unauthenticated_.greet(number));
}

void node_group::evict(std::optional<std::uint64_t> number) {
    if (!number) return;
    node_thread* const home = threads[*number % threads.size()].get();
    home->post_action([home, victim = *number](node&) { home->inbound().evict(victim); });
}

void node_group::on_authenticated(std::uint64_t number) {
    const std::lock_guard guard(mutex_);
    unauthenticated_.prove(number);
    ++authenticated_;
}

void node_group::on_closed(std::uint64_t number, bool was_authenticated) {
    const std::lock_guard guard(mutex_);
    if (!was_authenticated) return unauthenticated_.leave(number);
    --authenticated_;
}

// ---- connections with peers --------------------------------------------------------------------

void node_group::add_connection(const connection& source) {
    const std::lock_guard guard(mutex_);
    ++counters.connections;
    connection_count& count = connections_[source.peer_id];
    ++count.all;
    if (source.is_accepted()) ++count.accepted;
}

bool node_group::remove_connection(const connection& source) {
    const std::lock_guard guard(mutex_);
    --counters.connections;
    connection_count& count = connections_.at(source.peer_id);
    if (source.is_accepted()) {
        --count.accepted;
        --authenticated_;
    }
    return --count.all == 0 && connections_.erase(source.peer_id) != 0;
}

bool node_group::has_connection(node_id peer) const {
    const std::lock_guard guard(mutex_);
    return connections_.contains(peer);
}

bool node_group::is_dialled_by(node_id peer) const {
    const std::lock_guard guard(mutex_);
    const auto it = connections_.find(peer);
    return it != connections_.end() && it->second.accepted != 0;
}

}  // namespace partita::detail
