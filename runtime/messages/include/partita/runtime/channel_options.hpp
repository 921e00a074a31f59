#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <partita/runtime/envelope.hpp>
#include <partita/runtime/ids.hpp>

namespace partita {

/// Options for all messages of a channel, unless overridden per message. Defaults as in Partisan.
struct channel_options {
    std::string name;               ///< empty: the default channel
    std::uint32_t parallelism = 1;  ///< connections to each peer, 1 to 64
    /// For state that a newer message makes obsolete: the last queued message is replaced by the
    /// next one, if they have the same sender, destination and type, unless it has waited longer
    /// than `send_window`. The newest is always sent. Reliable messages are never replaced.
    bool monotonic = false;
    duration send_window = std::chrono::seconds(1);
    int compression = 0;    ///< zstd level, 1 to 19; 0 = none
    bool reliable = false;  ///< see send_options::reliable
    bool causal = false;    ///< see send_options::causal
};

/// The declared channels of a node. A channel that is not declared has the default options.
/// Immutable, shared by nodes.
class channel_table {
   public:
    channel_table() = default;
    /// The last entry with a name wins. Requires: values within the ranges above.
    explicit channel_table(std::vector<channel_options>);

    [[nodiscard]] const channel_options& of(const channel& wanted) const {
        if (declared_.empty()) return defaults_;
        return find(wanted.hash);
    }
    /// In order of name; the default channel only when it was declared.
    [[nodiscard]] const std::vector<channel_options>& declared() const { return declared_; }
    /// True if no channel is reliable, causal, monotonic or has more than one connection.
    [[nodiscard]] bool plain() const { return plain_; }

   private:
    [[nodiscard]] const channel_options& find(std::uint64_t hash) const;

    std::vector<channel_options> declared_;
    std::vector<std::uint64_t> hashes_;  // parallel to declared_
    channel_options defaults_;
    bool plain_ = true;
};

/// The channel of membership and heartbeats, apart from the application's own.
inline constexpr channel membership_channel{"partita"};

/// Selects a connection within a channel. The default key is the sender's address, so consecutively
/// spawned actors are spread evenly.
[[nodiscard]] constexpr std::uint32_t lane_of(std::uint64_t partition_key,
                                              std::uint32_t parallelism) {
    return parallelism <= 1 ? 0 : static_cast<std::uint32_t>(partition_key % parallelism);
}

/// Queued bytes of one connection, and their limit.
struct queue_fill {
    std::uint64_t waiting = 0;
    std::uint64_t most = 0;

    /// Whether senders that can block should do so.
    [[nodiscard]] constexpr bool congested() const { return waiting > most / 2; }
};

/// Admission policy of one connection's queue, on sockets and in simulation.
class queue_gate {
   public:
    enum class answer : std::uint8_t {
        takes,     ///< sent or queued
        replaces,  ///< replaces the last queued message; see channel_options
        is_full,   ///< dropped
    };
    /// Decides on a message that takes `bytes` of the queue. An empty queue accepts any size.
    [[nodiscard]] answer offer(const channel_options& options, const queue_fill& fill,
                               const envelope& message, std::uint64_t bytes, time_point now) {
        const bool is_recent = fill.waiting != 0 && now - last_sent_ < options.send_window;
        if (options.monotonic && replaces_last(message, is_recent)) return answer::replaces;
        const bool fits = fill.waiting <= fill.most && bytes <= fill.most - fill.waiting;
        if (!fits && fill.waiting != 0 && !(message.is_paced && message.relays == 0)) {
            last_subject_ = 0;
            return answer::is_full;
        }
        last_sent_ = now;
        return answer::takes;
    }
    /// Equal for messages that make each other obsolete on a monotonic channel; 0 if none does.
    [[nodiscard]] static std::uint64_t subject_of(const envelope&);
    static constexpr std::string_view full = "send queue full";
    static constexpr std::string_view obsolete = "monotonic channel: a newer one took its place";

   private:
    [[nodiscard]] bool replaces_last(const envelope&, bool may_replace);

    // Only meaningful while the queue is not empty.
    time_point last_sent_{};
    std::uint64_t last_subject_ = 0;
    std::uint64_t last_version_ = 0;
};

}  // namespace partita
