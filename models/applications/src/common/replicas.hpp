#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/runtime/context.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/application.hpp>

#include "containers.hpp"

/// Helpers shared by replicas: peers, persistence, vector clocks and a retransmission timer.
namespace partita::common {

// Replicas take their peers from nodes_of(), not from context::members(): a restarted node has
// updates to send before its overlay has found the others.

/// Like nodes_of(), but all nodes of a trial share one list, to avoid quadratic memory.
[[nodiscard]] inline std::shared_ptr<const std::vector<node_id>> shared_nodes_of(
    const settings& settings) {
    thread_local std::shared_ptr<const std::vector<node_id>> last;
    thread_local std::string names;
    if (!last || names != settings.value("nodes")) {
        names = settings.value("nodes");
        last = std::make_shared<const std::vector<node_id>>(nodes_of(settings));
    }
    return last;
}

/// Returns the gossip neighbours of `self`, in order: all other nodes, or in a large cluster those
/// at distance 1, 2, 4, ... in both directions, so that updates spread in logarithmic time (Chord
/// fingers: Stoica et al. 2001). The relation is symmetric.
[[nodiscard]] inline std::vector<node_id> neighbours_of(node_id self,
                                                        const std::vector<node_id>& nodes) {
    constexpr std::size_t small_cluster_max = 16;
    if (nodes.size() <= small_cluster_max) return without(nodes, self);
    const std::size_t index = index_of(nodes, self);
    std::set<node_id> result;
    for (std::size_t step = 1; step < nodes.size(); step *= 2) {
        result.insert(nodes[(index + step) % nodes.size()]);
        result.insert(nodes[(index + nodes.size() - step) % nodes.size()]);
    }
    return {result.begin(), result.end()};
}

// ---- values as bytes ---------------------------------------------------------------------------

template <typename T>
[[nodiscard]] std::string to_bytes(const T& value) {
    payload bytes;
    encode(bytes, value);
    return {reinterpret_cast<const char*>(bytes.bytes().data()), bytes.size()};
}

/// Returns the T stored under `key`, or nullopt if it is missing or malformed.
template <typename T>
[[nodiscard]] std::optional<T> load(const storage_port& disk, std::string_view key) {
    const auto bytes = disk.value_of(key);
    T value{};
    if (!bytes || !decode(std::as_bytes(std::span(*bytes)), value)) return std::nullopt;
    return value;
}
/// Returns the well-formed values whose keys start with `prefix`, by the rest of their key.
template <typename T>
[[nodiscard]] std::map<std::string, T> load_all(const storage_port& disk, std::string_view prefix) {
    std::map<std::string, T> all;
    for (const std::string& key : disk.keys()) {
        if (!key.starts_with(prefix)) continue;
        if (auto value = load<T>(disk, key)) all[key.substr(prefix.size())] = std::move(*value);
    }
    return all;
}
/// Returns the decimal number stored under `key`, or 0 if it is missing or malformed.
template <typename Number = std::uint64_t>
[[nodiscard]] Number load_number(const storage_port& disk, std::string_view key) {
    return parse_number<Number>(disk.value_of(key).value_or("0")).value_or(0);
}
/// Stores the value and syncs the disk.
template <typename T>
void save(storage_port& disk, std::string_view key, const T& value) {
    disk.put(key, to_bytes(value));
    disk.sync();
}
/// Stores the number as decimal text and syncs the disk.
inline void save_number(storage_port& disk, std::string_view key, std::uint64_t number) {
    disk.put(key, std::to_string(number));
    disk.sync();
}
/// Equal values have equal digests.
template <typename T>
[[nodiscard]] std::uint64_t digest_of(const T& value) {
    return name_hash(to_bytes(value));
}

// ---- vector clocks -----------------------------------------------------------------------------

/// The number of known events of each node.
using vector_clock = std::map<node_id, std::uint64_t>;

[[nodiscard]] inline std::uint64_t count_of(const vector_clock& clock, node_id node) {
    return at_or_default(clock, node);
}
/// Returns true if `clock` includes every event of `other`.
[[nodiscard]] inline bool includes(const vector_clock& clock, const vector_clock& other) {
    return std::ranges::all_of(
        other, [&](const auto& each) { return each.second <= count_of(clock, each.first); });
}
/// Raises the count of `node` to at least `count`.
inline void advance(vector_clock& clock, node_id node, std::uint64_t count) {
    clock[node] = std::max(clock[node], count);
}
/// Takes the pointwise maximum.
inline void join(vector_clock& clock, const vector_clock& other) {
    for (const auto& [node, count] : other) advance(clock, node, count);
}

/// Identifies an action of a node, for properties only. Actors never act on it, so bugs in clocks
/// and sequence numbers cannot affect it.
struct deed {
    node_id node;
    std::uint64_t life = 0;    ///< the incarnation of the node
    std::uint64_t number = 0;  ///< within the incarnation
    auto operator<=>(const deed&) const = default;
};
PARTITA_MESSAGE(deed, node, life, number)

// ---- time --------------------------------------------------------------------------------------

/// The usual message of a retransmission timer.
struct tell_again {};
PARTITA_MESSAGE(tell_again)

/// Sends Message to the actor that arms it. The delay doubles each time, up to 8 s, which is about
/// a quarter of a trial's settle phase.
template <described Message>
class backoff_timer {
   public:
    explicit backoff_timer(duration first) : initial_delay_(first), next_delay_(first) {}

    void reset_backoff() { next_delay_ = initial_delay_; }
    [[nodiscard]] bool armed() const { return armed_; }
    /// Does nothing if already armed. `extra` is added to the delay.
    void arm(context& self, duration extra = {}) {
        if (armed_) return;
        armed_ = true;
        armed_delay_ = next_delay_ + extra;
        timer_ = self.send_after(armed_delay_, Message{});
    }
    /// Resets the backoff and fires within the initial delay.
    void arm_soon(context& self) {
        reset_backoff();
        if (armed_ && armed_delay_ > initial_delay_) {
            self.cancel(timer_);
            armed_ = false;
        }
        arm(self);
    }
    /// Must be called for each Message received.
    void fired() {
        armed_ = false;
        next_delay_ = std::min<duration>(next_delay_ * 2, std::chrono::seconds(8));
    }

   private:
    duration initial_delay_;
    duration next_delay_;
    duration armed_delay_{};
    timer_id timer_;
    bool armed_ = false;
};

}  // namespace partita::common
