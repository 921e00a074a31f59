#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include <partita/faults/nemesis.hpp>
#include <partita/runtime/context.hpp>
#include <partita/runtime/overlay_change.hpp>
#include <partita/runtime/plumtree.hpp>
#include <partita/sim/world.hpp>
#include <partita/trials/run.hpp>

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
    /// Does not run the work, because the recording has its result.
    void offload(blocking_work work, clock_port&) override {
        results_.emplace(++last_work_, std::move(work.result));
    }

    [[nodiscard]] bool empty() const { return waiting_.empty() && results_.empty(); }
    /// Returns null if the replay has not started that work.
    [[nodiscard]] envelope_ptr take_result(const recorded_work& work) {
        auto entry = results_.extract(work.number);
        if (!entry || work.type == nullptr) return nullptr;
        entry.mapped()->type = work.type;
        entry.mapped()->payload = work.content;
        return std::move(entry.mapped());
    }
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
    std::map<std::uint64_t, envelope_ptr> results_;  // of offloaded work, by its number
    std::uint64_t last_work_ = 0;
};

/// Makes a world follow a recording of real nodes.
class recording_player {
   public:
    /// The arguments must outlive this. Only configure() may be called before the world and the
    /// nemesis are constructed.
    recording_player(const recorded_network& recording, world& simulation, nemesis& faults)
        : recording_(recording), world_(simulation), nemesis_(faults) {}

    [[nodiscard]] bool has_timers() const { return recording_.has_timers; }

    void configure(world_options& options) {
        options.fate = recording_.fate;
        options.node.delivery.incarnation_assumed = 0;  // as on sockets
        broadcast_.tree_each_root = recording_.has_tree_each_root;
        options.node.broadcast = &broadcast_;
        options.pending_max += recording_.changes.size();
        if (options.overlay) options.overlay = at_recorded_addresses(options.overlay);
        if (!has_timers()) return;
        options.replace_ports = [this](node_id id, ports& node_ports) {
            auto& queue = timers_[id];
            queue = std::make_unique<recorded_timers>(*node_ports.clock);
            node_ports.clock = queue.get();
            node_ports.tasks = queue.get();
        };
    }

    /// Schedules the recorded changes of nodes.
    void start() {
        for (const recorded_change& each : recording_.changes)
            world_.after(each.at - world_.now(), [this, &each] { apply(each); });
    }

    /// Advances to the recorded start of the next step.
    void begin_step() {
        if (next_step_ >= recording_.step_times.size()) return;
        const time_point time = recording_.step_times[next_step_++];
        if (time > world_.now()) world_.run_for(time - world_.now());
    }

    /// The recorded end of the current step.
    [[nodiscard]] time_point step_end() const {
        const std::vector<time_point>& times = recording_.step_times;
        return next_step_ < times.size() ? times[next_step_] : recording_.end;
    }

    [[nodiscard]] bool has_pending_timers() const {
        return std::ranges::any_of(timers_, [this](const auto& each) {
            return world_.find(each.first) != nullptr && !each.second->empty();
        });
    }

   private:
    /// Overlay messages contain addresses, so each node uses the one that its peers recorded.
    [[nodiscard]] overlay_factory at_recorded_addresses(const overlay_factory& factory) const {
        std::map<std::pair<node_id, std::uint64_t>, std::string> addresses;
        for (const recorded_change& each : recording_.changes) {
            if (each.kind == event_kind::arrive && each.news.what == peer_change::kind::up)
                addresses[{each.news.peer.id, each.news.number}] = each.news.peer.address;
        }
        return [factory, addresses](peer_spec self, std::uint64_t incarnation) {
            if (const auto match = addresses.find({self.id, incarnation}); match != addresses.end())
                self.address = match->second;
            return factory(self, incarnation);
        };
    }

    void apply(const recorded_change& change) {
        node_control_port& control = world_.control();
        if (change.kind == event_kind::restart) return control.restart(change.node);
        running_node* const host = world_.find(change.node);
        if (host == nullptr) return;
        const auto deliver = [host](envelope_ptr message) {
            if (message) host->deliver_timer(std::move(message));
        };
        if (change.work) return deliver(timers_.at(change.node)->take_result(*change.work));
        switch (change.kind) {
            case event_kind::crash:
                nemesis_.waits().lose(change.node);
                return control.crash(change.node);
            case event_kind::pause:
                return control.pause(change.node);
            case event_kind::resume:
                return control.resume(change.node);
            case event_kind::fault:
                return (void)nemesis_.release_oldest(change.node);
            case event_kind::fire:
            case event_kind::delay:
                return deliver(
                    timers_.at(change.node)->take_next(change.kind == event_kind::delay));
            case event_kind::deliver:
                if (change.news.reason.empty()) {
                    host->join(change.news.peer);
                } else {
                    (void)switch_overlay(*host, change.news.reason);
                }
                if (has_timers()) deliver(timers_.at(change.node)->take_last());
                return;
            default:
                return host->hear(change.news);
        }
    }

    const recorded_network& recording_;
    world& world_;
    nemesis& nemesis_;
    broadcast_options broadcast_;
    std::map<node_id, std::unique_ptr<recorded_timers>> timers_;  // of the current incarnations
    std::size_t next_step_ = 0;
};

}  // namespace partita::detail
