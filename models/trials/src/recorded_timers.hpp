#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include <partita/runtime/context.hpp>
#include <partita/runtime/ports.hpp>

namespace partita::detail {

/// Holds a node's timers, local messages and messages delayed by a receive hook during the replay
/// of a recording. Each arrives at its recorded time, however late, and in the order of due times,
/// as on the real node.
class recorded_timers final : public clock_port, public task_port {
   public:
    /// The simulated clock, which must outlive this.
    explicit recorded_timers(clock_port& world) : world_(world) {}

    [[nodiscard]] time_point now() const override { return world_.now(); }
    timer_id start_timer(duration delay, envelope_ptr message) override {
        message->timer = timer_id{++last_};
        waiting_.emplace(std::pair(later(now(), delay), last_), std::move(message));
        return timer_id{last_};
    }
    void cancel_timer(timer_id timer) override {
        std::erase_if(waiting_,
                      [timer](const auto& each) { return each.first.second == timer.value; });
    }
    void post(envelope_ptr message) override { start_timer(duration{0}, std::move(message)); }

    [[nodiscard]] bool empty() const { return waiting_.empty(); }
    /// Removes and returns the message posted last, or null.
    [[nodiscard]] envelope_ptr take_last() {
        for (auto& [key, message] : waiting_) {
            if (key.second != last_) continue;
            envelope_ptr last = std::move(message);
            waiting_.erase(key);
            return last;
        }
        return nullptr;
    }
    /// Removes and returns the first delayed message if `held`, otherwise the first local one. Null
    /// if there is none, or if it is a disk completion, which the simulated disk delivers itself.
    [[nodiscard]] envelope_ptr take_next(bool held) {
        const auto next = std::ranges::find_if(waiting_, [held](const auto& each) {
            return held == (each.second->source.node != each.second->destination.node);
        });
        if (next == waiting_.end()) return nullptr;
        envelope_ptr message = std::move(next->second);
        waiting_.erase(next);
        if (message->type != &message_type_of<written>) return message;
        world_.start_timer(duration{0}, std::move(message));
        return nullptr;
    }

   private:
    clock_port& world_;
    std::map<std::pair<time_point, std::uint64_t>, envelope_ptr> waiting_;
    std::uint64_t last_ = 0;
};

/// For the current incarnation of each node.
using recorded_timers_by_node = std::map<node_id, std::unique_ptr<recorded_timers>>;

}  // namespace partita::detail
