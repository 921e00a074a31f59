#pragma once

#include <memory>
#include <optional>
#include <span>

#include <partita/faults/cluster_boundary.hpp>
#include <partita/sim/world.hpp>
#include <partita/trials/run.hpp>

#include "behaviour.hpp"
#include "driver.hpp"
#include "prepared_schedule.hpp"
#include "race_log.hpp"
#include "recorded_timers.hpp"
#include "repetition.hpp"

namespace partita::detail {

/// What a trial must report, and the vocabulary that receives its labels.
struct trial_query {
    wanted contents = wanted::verdict;
    vocabulary* words = nullptr;
    // The available choices, for wanted::offers.
    const fault_plan* plan = nullptr;
    std::span<const action_id> alternatives{};
    rehearsal* copies = nullptr;  ///< null: all orders count
    race_log* races = nullptr;    ///< memory for trials that offer waits
};

/// One trial: a world, its nemesis, and a driver that takes the steps one after the other.
class trial_run final : private venue {
   public:
    /// The decisions are added to those of the schedule.
    trial_run(const prepared_schedule&, std::span<const decision>, const trial_query&,
              const run_options&, workspace&);

    /// Call once. The outcome has no trace; see take_trace().
    [[nodiscard]] outcome run();
    [[nodiscard]] partita::trace take_trace() { return world_.take_trace(); }

   private:
    void wait(duration) override;
    result<void> inject(const read_fault&) override;
    std::size_t begin(const command_definition&, const command&, node_id) override;
    std::optional<operation> finish(std::size_t handle) override;
    bool is_finished(std::size_t handle) override;
    void settle() override;
    bool quiescent() override;
    std::optional<trial_end> end() override;
    const partita::trace& trace() override { return world_.trace(); }
    /// A command that has begun.
    struct client {
        explicit client(node_id id) : host_id(id) {}
        node_id host_id;
        node* host = nullptr;  // that it runs on; null: none
        std::uint64_t incarnation = 0;
        std::optional<response> answer{};  // may not be recorded yet
        operation record{};

        [[nodiscard]] bool responded() const { return record.responded_position != 0; }
    };
    [[nodiscard]] nemesis_environment environment(const trial_query&, const recorded_network*);
    void fill_tally(outcome&);
    void begin_step();
    /// Schedules the recorded changes of nodes.
    void replay_changes();
    void replay_change(const recorded_change&);
    /// The deadline of a wait: `fallback`, or in a replay the recorded start of the next step.
    [[nodiscard]] time_point deadline(time_point fallback) const;
    void wait_for_members();
    [[nodiscard]] bool has_late_messages();
    [[nodiscard]] bool is_cluster_connected();
    [[nodiscard]] bool host_crashed(const client&);
    void respond(client&, response);

    const prepared_schedule& schedule_;
    driver driver_;                                 // fibers of world_ refer to its steps
    std::vector<std::unique_ptr<client>> clients_;  // fibers of world_ refer to these
    std::unique_ptr<behaviour_meter> meter_;        // null: no tally was requested
    race_log* races_;                               // null: no orders are searched
    repetition repetition_;
    recorded_timers_by_node timers_;  // with a recording; the nodes of world_ refer to them
    cluster_boundary boundary_;
    partita::world world_;
    scripted_chooser chooser_;
    partita::nemesis nemesis_;
    const recorded_network* recorded_ = nullptr;
    std::optional<std::string> bad_argument_;
    bool only_repeats_ = false;   // quiescent except for periodic timers
    std::size_t steps_ = 0;       // begun, with a recording
    std::uint64_t position_ = 0;  // of the last invocation or response
};

}  // namespace partita::detail
