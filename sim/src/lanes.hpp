#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include <partita/runtime/channel_options.hpp>
#include <partita/runtime/envelope.hpp>
#include <partita/sim/link_model.hpp>

namespace partita::detail {

/// A FIFO queue that does not allocate until the first push.
template <typename T>
class fifo {
   public:
    [[nodiscard]] bool empty() const { return head_ == items_.size(); }
    [[nodiscard]] std::size_t size() const { return items_.size() - head_; }
    [[nodiscard]] T& front() { return items_[head_]; }
    [[nodiscard]] T& back() { return items_.back(); }
    void push(T item) { items_.push_back(std::move(item)); }
    void drop_back() { items_.pop_back(); }
    void pop() {
        ++head_;
        if (head_ * 2 < items_.size()) return;
        items_.erase(items_.begin(), items_.begin() + static_cast<std::ptrdiff_t>(head_));
        head_ = 0;
    }

   private:
    std::vector<T> items_;
    std::size_t head_ = 0;
};

/// Computes when the bytes of a connection are sent, in units of 2^-32 ns to avoid rounding errors.
/// Bytes leave at the line rate, each after the byte one window earlier is acknowledged. All times
/// are known at the send, so no intermediate events are needed.
class line {
   public:
    /// Returns when the last byte leaves, rounded up. No byte leaves before `earliest`; each is
    /// acknowledged `round_trip` after it leaves.
    time_point carry(const link_model&, std::uint64_t bytes, time_point earliest,
                     duration round_trip);

   private:
    __extension__ using moment = unsigned __int128;
    /// Consecutive bytes. The first is acknowledged at the given time, the rest at line rate.
    struct burst {
        std::uint64_t bytes;
        moment acknowledged;
    };

    [[nodiscard]] static moment at(std::int64_t nanoseconds);
    [[nodiscard]] static moment line_time(const link_model&, std::uint64_t bytes);
    void acknowledge(const link_model&, moment limit);
    [[nodiscard]] std::uint64_t make_room(const link_model&, std::uint64_t bytes, moment& start);
    void leave(const link_model&, std::uint64_t bytes, moment start, moment round_trip);

    moment free_ = 0;  // when the last queued byte leaves
    fifo<burst> flying_;
    std::uint64_t flying_bytes_ = 0;
};

/// The timing of a message on a link.
struct journey {
    duration latency{};
    duration delay{};  ///< requested by an interposer
    bool overtakable = false;
};

/// One connection of a channel from one node to another.
class lane {
   public:
    /// A message, numbered so that unsent ones can be identified.
    struct cargo {
        std::uint64_t number = 0;
        std::uint64_t bytes = 0;
    };

    /// Resets the lane if the destination has restarted, which closes the connection.
    void renew(std::uint64_t incarnation);
    [[nodiscard]] queue_fill fill(const link_model&, time_point now);
    /// See queue_gate.
    [[nodiscard]] queue_gate::answer offer(const link_model&, const channel_options&,
                                           std::uint64_t bytes, time_point now);
    /// To be called before a message enters that may be withdrawn.
    void remember() { before_last_ = {line_, end_}; }
    /// Undoes the last enter(), unless transmission of that message has begun.
    [[nodiscard]] std::optional<std::uint64_t> withdraw();
    /// Returns the arrival time. A delay also holds later messages, unless they may overtake.
    [[nodiscard]] time_point enter(const link_model&, const cargo&, const journey&, time_point now);
    /// Adds the numbers of unsent messages to `losses`.
    void left_behind(time_point now, std::map<std::uint64_t, std::string_view>& losses);

   private:
    struct waiting_cargo {
        cargo what;
        time_point leaves;
        time_point arrives;
    };
    void depart(time_point now);

    line line_;
    queue_gate gate_;
    fifo<waiting_cargo> waiting_;
    std::uint64_t waiting_bytes_ = 0;
    time_point end_{};  // arrival time of the last message
    std::uint64_t incarnation_ = 0;
    struct earlier {
        line line_so_far;
        time_point end;
    };
    std::optional<earlier> before_last_;
};

/// All connections of a world whose links have limits or whose channels are monotonic.
class lane_table {
   public:
    using place = std::uint32_t;

    lane_table(const link_model& model, std::shared_ptr<const channel_table> channels)
        : model_(model), channels_(std::move(channels)) {}
    /// Whether the world needs a lane table.
    [[nodiscard]] static bool needed(const link_model&, const channel_table&);

    struct way {
        place from = 0;
        place to = 0;
        std::uint64_t incarnation = 0;  ///< of `to`
    };
    struct passage {
        std::string_view refusal;  ///< why it is dropped; empty when it is not
        time_point arrives;
        std::uint64_t number = 0;  ///< for why_lost()
    };
    [[nodiscard]] passage send(const envelope&, const way&, const journey&, time_point now);
    [[nodiscard]] bool congested(const way&, const channel&, std::uint64_t partition_key,
                                 time_point now);
    /// Drops the unsent messages of a crashed node.
    void forget(place sender, time_point now);
    /// Returns why the message was never sent, or an empty string if it was.
    [[nodiscard]] std::string_view why_lost(std::uint64_t number) {
        const auto found = never_left_.extract(number);
        return found.empty() ? std::string_view() : found.mapped();
    }

   private:
    struct key {
        place from = 0;
        place to = 0;
        std::uint64_t channel = 0;
        std::uint32_t index = 0;
        auto operator<=>(const key&) const = default;
    };
    [[nodiscard]] key key_of(const way&, const channel&, std::uint64_t partition_key) const;

    link_model model_;
    std::shared_ptr<const channel_table> channels_;
    std::map<key, lane> lanes_;
    std::uint64_t messages_ = 0;
    std::map<std::uint64_t, std::string_view> never_left_;  // drop reasons, by number
};

}  // namespace partita::detail
