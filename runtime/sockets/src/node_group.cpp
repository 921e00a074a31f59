#include "node_group.hpp"

#include <openssl/rand.h>
#include <sys/resource.h>

#include <algorithm>
#include <chrono>
#include <cstdio>

#include <partita/runtime/names.hpp>

#include "node_thread.hpp"
#include "protocol/type_table.hpp"

namespace partita::detail {
namespace {

std::shared_ptr<const channel_table> table_of(std::vector<channel_options> declared) {
    const bool has_default = std::any_of(declared.begin(), declared.end(),
                                         [](const auto& each) { return each.name.empty(); });
    if (!has_default) declared.emplace_back();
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

std::uint64_t fresh_seed() {
    std::uint64_t seed = 0;
    RAND_bytes(reinterpret_cast<unsigned char*>(&seed), sizeof seed);
    return seed;
}

}  // namespace

node_group::node_group(const socket_node_options& settings, std::optional<tls_context> tls_state)
    : options(settings),
      channels(table_of(settings.channels)),
      tls(std::move(tls_state)),
      seed(settings.seed ? *settings.seed : fresh_seed()),
      own_incarnation_(settings.incarnation),
      incarnation_(own_incarnation_.number()),
      unauthenticated_(unauthenticated_max(settings.limits, 0)) {
    self.id = node_id(settings.name);
    self.name = settings.name;
    self.role = settings.role;
    remember_name(settings.name);
    keep_channel(membership_channel.name);
    for (const channel_options& each : channels->declared()) keep_channel(each.name);
}

handshake_options node_group::identity() const {
    handshake_options handshake;
    handshake.self = {self.name, incarnation_, self.address, self.role};
    handshake.cluster = options.cluster;
    handshake.secret = options.security.secret;
    RAND_bytes(handshake.nonce.data(), static_cast<int>(handshake.nonce.size()));
    return handshake;
}

void node_group::log(const std::string& line) const {
    const time_point now(
        std::chrono::duration_cast<duration>(std::chrono::steady_clock::now().time_since_epoch()));
    std::optional<std::string> text;
    {
        const std::lock_guard guard(log_mutex_);
        text = log_gate_.pass(line, now);
    }
    if (!text) return;
    if (options.log) return options.log(self.name + ": " + *text);
    std::fprintf(stderr, "%s: %s\n", self.name.c_str(), text->c_str());
}

// ---- incarnations ------------------------------------------------------------------------------

result<void> node_group::store_incarnation_in(const std::string& directory) {
    auto status = own_incarnation_.keep_in(directory, incarnation_limit());
    incarnation_ = own_incarnation_.number();
    return status;
}

/// Requires: mutex_ is held.
bool node_group::is_present(node_id peer) const {
    const auto it = reach_.find(peer);
    return accepted_from_.contains(peer) || (it != reach_.end() && !none_open(it->second));
}

std::optional<refusal> node_group::admit(const node_identity& remote, const lane_identity& lane,
                                         bool accepted) {
    const std::lock_guard guard(mutex_);
    if (accepted && proved_now_ >= options.limits.connections_max) {
        return refusal{refusal_code::too_many_connections,
                       "node " + self.name + " has as many connections as it accepts"};
    }
    if (lane.channel == guest_lane) {
        if (options.serve) return std::nullopt;
        return refusal{refusal_code::unknown_channel, "node " + self.name + " answers no guests"};
    }
    remember_name(remote.node);
    return incarnations_.admit(remote, incarnation_limit(),
                               [this](node_id peer) { return is_present(peer); });
}

void node_group::outlived_by(std::uint64_t incarnation) {
    {
        const std::lock_guard guard(mutex_);
        if (!own_incarnation_.pass(incarnation, incarnation_limit())) return;
        incarnation_ = own_incarnation_.number();
    }
    log("a peer knows a later incarnation of this node; continuing with a higher number");
    for (const auto& each : threads) {
        each->post_to_peers(&outbound_links::adopt_incarnation);
    }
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
        if (each->number() == 0) continue;
        each->post_action([thread = each.get(), table](node&) { thread->take_routes(table); });
    }
}

std::shared_ptr<const node_group::route_table> node_group::routes() const {
    const std::lock_guard guard(mutex_);
    return routes_;
}

// ---- which peers can be reached ----------------------------------------------------------------

void node_group::tell(const peer_change& change) const {
    node_thread* const first = threads.front().get();
    first->post_action([first, change](node&) { first->hear(change); });
}

bool node_group::complete(const reach& state) const {
    return std::all_of(channels->declared().begin(), channels->declared().end(),
                       [&](const channel_options& each) {
                           const auto open = state.open.find(channel(each.name).hash);
                           return open != state.open.end() && open->second == each.parallelism;
                       });
}

node_group::reach* node_group::reach_of(node_id peer, std::uint64_t incarnation) {
    reach& state = reach_[peer];
    if (incarnation < state.life && !none_open(state)) return nullptr;
    if (state.life != incarnation) state = {};
    state.life = incarnation;
    return &state;
}

void node_group::heard_from(node_id peer, std::uint64_t incarnation) {
    const std::lock_guard guard(mutex_);
    reach* const state = reach_of(peer, incarnation);
    if (state == nullptr) return;
    state->up = true;
    state->down.clear();
}

std::uint64_t node_group::life_of(node_id peer) const {
    const std::lock_guard guard(mutex_);
    const auto it = reach_.find(peer);
    return it == reach_.end() ? 0 : it->second.life;
}

void node_group::lane_opened(const peer_spec& peer, std::uint64_t incarnation, std::uint64_t hash) {
    std::vector<std::uint64_t> up;
    bool first = false;
    {
        const std::lock_guard guard(mutex_);
        reach* const entry = reach_of(peer.id, incarnation);
        if (entry == nullptr) return;
        reach& state = *entry;
        state.down.clear();
        if (++state.open[hash] == lanes_of(hash)) up.push_back(hash);
        if (!state.up && complete(state)) {
            first = state.up = true;
            up.clear();
            for (const auto& [each, lanes] : state.open) {
                if (lanes == lanes_of(each)) up.push_back(each);
            }
        }
        if (!state.up) return;
    }
    if (first) {
        // Each thread must know the peer's identity before the node sends to it.
        for (const auto& each : threads) {
            each->post_action([thread = each.get(), peer, incarnation](node&) {
                thread->peers().meet(peer, incarnation, outbound_links::unknown::stays_so);
            });
        }
        tell({peer_change::kind::up, peer, incarnation, {}});
    }
    for (const std::uint64_t each : up) {
        tell({peer_change::kind::channel_up, peer, each, {}});
    }
}

/// A channel that lost only some lanes is slower, not down: their messages wait for reconnection.
void node_group::lane_lost(node_id peer, std::uint64_t incarnation, std::uint64_t hash,
                           const std::string& reason) {
    bool last = false;
    {
        const std::lock_guard guard(mutex_);
        reach& state = reach_[peer];
        if (state.life != incarnation || state.open[hash] == 0 || --state.open[hash] != 0) return;
        last = none_open(state);
        if (last) state.down = reason;
        if (!state.up) return;
        if (last) state.up = false;
    }
    // Report the loss of the last channel only as the loss of the peer.
    if (last) return tell({peer_change::kind::down, {peer, {}, {}, {}}, 0, "connection lost"});
    tell({peer_change::kind::channel_down, {peer, {}, {}, {}}, hash, {}});
}

bool node_group::none_open(const reach& state) {
    return std::all_of(state.open.begin(), state.open.end(),
                       [](const auto& each) { return each.second == 0; });
}

void node_group::unreachable(node_id peer, std::uint64_t incarnation, const std::string& reason) {
    if (peer == node_id{}) return;
    {
        const std::lock_guard guard(mutex_);
        reach& state = reach_[peer];
        if (state.life != incarnation || !none_open(state) || !state.down.empty()) return;
        state.down = reason;
        state.up = false;
    }
    tell({peer_change::kind::down, {peer, {}, {}, {}}, 0, reason});
}

void node_group::requested_again(node_id peer) {
    const std::lock_guard guard(mutex_);
    const auto it = reach_.find(peer);
    if (it != reach_.end() && none_open(it->second)) it->second.down.clear();
}

void node_group::not_found(node_id peer) {
    requested_again(peer);
    unreachable(peer, life_of(peer), "its address is unknown");
}

void node_group::forget(node_id peer) {
    const std::lock_guard guard(mutex_);
    reach_.erase(peer);
}

std::string node_group::trouble(node_id peer) const {
    const std::lock_guard guard(mutex_);
    const auto it = reach_.find(peer);
    return it == reach_.end() ? std::string() : it->second.down;
}

std::uint32_t node_group::lanes_of(std::uint64_t hash) const {
    channel key;
    key.hash = hash;
    return channels->of(key).parallelism;
}

// ---- accepted connections ----------------------------------------------------------------------

/// The returned number modulo the thread count is `thread`.
std::uint64_t node_group::admit_unauthenticated(const std::string& address, std::uint32_t thread) {
    const std::lock_guard guard(mutex_);
    const std::uint64_t number = ++last_number_ * threads.size() + thread;
    const std::size_t limit = unauthenticated_max(options.limits, counters.connections);
    while (const auto victim = unauthenticated_.shrink(limit)) evict(victim);
    evict(unauthenticated_.enter(number, address));
    return number;
}

void node_group::greeted(std::uint64_t number) {
    const std::lock_guard guard(mutex_);
    evict(unauthenticated_.greet(number));
}

void node_group::evict(std::optional<std::uint64_t> number) {
    if (!number) return;
    node_thread* const home = threads[*number % threads.size()].get();
    home->post_action([home, victim = *number](node&) { home->inbound().evict(victim); });
}

void node_group::proved(std::uint64_t number) {
    const std::lock_guard guard(mutex_);
    unauthenticated_.prove(number);
    ++proved_now_;
}

void node_group::gone(std::uint64_t number, bool was_proved) {
    const std::lock_guard guard(mutex_);
    was_proved ? (void)--proved_now_ : unauthenticated_.leave(number);
}

lane_turn node_group::came_in(const lane_key& lane) {
    const std::lock_guard guard(mutex_);
    ++accepted_from_[std::get<node_id>(lane)];
    accepted_lane& state = accepted_lanes_[lane];
    ++state.connections;
    return {++state.last_number, state.in_use};
}

bool node_group::is_there(node_id peer) const {
    const std::lock_guard guard(mutex_);
    return accepted_from_.contains(peer);
}

void node_group::went_away(node_id peer, const lane_key& lane) {
    {
        const std::lock_guard guard(mutex_);
        const auto it = accepted_lanes_.find(lane);
        if (--it->second.connections == 0) accepted_lanes_.erase(it);
        if (--accepted_from_[peer] != 0) return;
        accepted_from_.erase(peer);
    }
    node_thread* const first = threads.front().get();
    first->post_to_peers([peer](outbound_links& peers) { peers.on_peer_disconnected(peer); });
}

}  // namespace partita::detail
