#pragma once

#include <memory>
#include <optional>
#include <span>

#include <partita/sim/world.hpp>
#include <partita/trials/run.hpp>

#include "behaviour.hpp"
#include "driver.hpp"
#include "prepared_schedule.hpp"
#include "race_log.hpp"
#include "recorded_timers.hpp"
#include "repetition.hpp"

namespace partita::detail {

/// What a trial is asked for, and where the words of what it tells go.
struct inquiry {
    wanted what = wanted::verdict;
    vocabulary* words = nullptr;
    // Of those that want offers: what there is to choose from.
    const fault_plan* plan = nullptr;
    std::span<const action_id> alternatives{};
    rehearsal* copies = nullptr;  ///< null: all orders count
    race_log* races = nullptr;    ///< memory for trials that offer waits
};

/// One trial: a world, its nemesis, and a driver that takes the steps one after the other.
class trial_run final : private venue {
   public:
    /// The decisions come on top of those of the schedule.
    trial_run(const prepared_schedule&, std::span<const decision>, const inquiry&,
              const run_options&, workspace&);

    /// To be called once. All but the trace.
    [[nodiscard]] outcome run();
    [[nodiscard]] partita::trace take_trace() { return world_.take_trace(); }

   private:
    void wait(duration) override;
    result<void> inject(const read_fault&) override;
    std::size_t begin(const command_definition&, const command&, node_id) override;
    std::optional<operation> finish(std::size_t begun) override;
    bool is_finished(std::size_t begun) override;
    void settle() override;
    bool quiescent() override;
    std::optional<trial_end> end() override;
    const partita::trace& trace() override { return world_.trace(); }
    /// A command that has begun.
    struct client {
        explicit client(node_id on) : where(on) {}
        node_id where;
        node* host = nullptr;  // that it runs on; null: none
        std::uint64_t life = 0;
        std::optional<response> answer{};  // perhaps not told yet
        operation done{};

        [[nodiscard]] bool responded() const { return done.responded_position != 0; }
    };
    [[nodiscard]] nemesis_environment environment(const inquiry&, const recorded_network*);
    void take_tally(outcome&);
    void begin_step();
    /// Does what a recording says of nodes.
    void follow_recording();
    void follow(const recorded_change&);
    /// Until when a wait that begins now may last: with a recording, until the next step began.
    [[nodiscard]] time_point limit_of(time_point usual) const;
    void wait_for_members();
    [[nodiscard]] bool has_late_messages();
    [[nodiscard]] bool holds_together();
    [[nodiscard]] bool is_gone(const client&);
    void respond(client&, response);

    const prepared_schedule& schedule_;
    driver driver_;                                 // its steps and
    std::vector<std::unique_ptr<client>> clients_;  // these are what fibers of world_ refer to
    std::unique_ptr<behaviour_meter> meter_;        // null: nobody asks
    race_log* races_;                               // null: no orders are searched
    repetition repetition_;
    recorded_timers_by_node timers_;  // with a recording; the nodes of world_ refer to them
    partita::world world_;
    scripted_chooser choices_;
    partita::nemesis nemesis_;
    const recorded_network* recorded_ = nullptr;
    std::optional<std::string> bad_argument_;
    bool at_rest_ = false;        // though timers go on
    std::size_t steps_ = 0;       // begun, with a recording
    std::uint64_t position_ = 0;  // of the last invocation or response
};

}  // namespace partita::detail
