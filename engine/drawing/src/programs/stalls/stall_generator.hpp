#pragma once

#include <map>
#include <optional>
#include <set>

#include <engine/editing/place_table.hpp>
#include <partita/faults/generators.hpp>
#include <partita/faults/plan.hpp>
#include <partita/trials/stalls.hpp>

#include "delay_ladder.hpp"
#include "exchange_sweep.hpp"
#include "fault_places.hpp"
#include "interleaving.hpp"
#include "rare_orders.hpp"

namespace partita::detail {

/// Adds stalls, and the faults of the loopback interface, to the schedules of a random search. Most
/// trials draw their stalls as they run. The others get them at known places: those of such trials,
/// and of *surveys*, which ask for wanted::survey. Call all that draws within rc::gen::exec.
class stall_generator {
   public:
    /// `base` is the undisturbed schedule, and must outlive this. Requires: applies_to() the plan.
    stall_generator(const application&, const schedule& base, const fault_plan&);

    [[nodiscard]] static bool applies_to(const fault_plan&);

    /// Returns a schedule that should be surveyed before the next batch, if there is one.
    [[nodiscard]] std::optional<schedule> next_survey();
    /// If the trial has drawn stalls, its schedule names them, and `with_odds` is its draft.
    void learn(const schedule&, const trial_report&, const std::optional<schedule>& with_odds);
    /// In place of learn(), for the survey of a trial with drawn faults.
    void learn_in_fault(const schedule& faults, const trial_report&);
    [[nodiscard]] const fault_places& places_in_faults() const { return in_faults_; }
    /// Returns the schedule of one of those surveys, with stalls. Requires: it has had places.
    [[nodiscard]] schedule draw_in_fault();
    /// For a schedule that no survey has seen. Its visits are unknown, so it gets many stalls.
    void add_unaimed_stalls(schedule&);

    /// Whether a survey has seen a place for one of the plan's kinds.
    [[nodiscard]] bool has_places() const { return !tables_.front().empty(); }
    [[nodiscard]] bool has_loopback() const;
    /// `keeps_world`: it does not vary the world's seed. Requires: has_places().
    void add_stalls(schedule&, bool keeps_world);

    /// Whether the program is the test of a suite, whose date a search varies too.
    [[nodiscard]] bool is_of_test() const { return is_of_test_; }
    [[nodiscard]] bool uses_chance() const { return uses_chance_; }
    /// Varies the seed, and what goes with it. add_stalls() does so too.
    void vary_world(schedule&, bool keeps_world);

    [[nodiscard]] stall_coverages coverage() const;

   private:
    using node_tables = fault_places::node_tables;

    [[nodiscard]] const node_tables::value_type& draw_node(const node_tables&);
    [[nodiscard]] bool shares_start() const;
    [[nodiscard]] node_tables& tables_for(const schedule&);
    /// Returns those that are new, without the visits of single threads.
    [[nodiscard]] std::vector<place_visits> learn_places(const schedule&, const trial_report&);
    /// Keeps the stalls that follow `others` other deviations within the plan and the bound of
    /// their delay.
    void bound_stalls(schedule&, std::size_t others);
    void add_at_places(const place_table&, std::int64_t places_min, schedule&);
    /// The caller puts the result into the schedule.
    [[nodiscard]] stall_odds interleave(const place_table&, stall_pace, schedule&);
    /// Returns nothing for a trial whose stalls are at known places.
    [[nodiscard]] std::optional<stall_pace> draw_pace_for(const place_table&) const;
    void continue_rare_order(schedule&);
    void add_long_stalls(const place_table&, schedule&);
    void add_at_accesses(const place_table&, schedule&);
    void add_in_table(const place_table&, schedule&);
    void add_at_exchange(schedule&);
    /// `others_delay` is how long the other threads may stall.
    void add_at_exit(const place_table&, duration others_delay, schedule&);
    void bound_delay(schedule&, std::size_t first, duration total);
    [[nodiscard]] duration draw_delay_max();
    [[nodiscard]] duration draw_length(duration scale);

    const schedule& base_;
    fault_plan plan_;
    std::set<std::string> servers_;
    bool varies_processors_ = false;
    bool varies_start_ = false;
    bool has_body_ = false;
    bool is_of_test_ = false;
    bool has_wakeups_ = false;  // in any trial
    bool uses_chance_ = false;  // the same
    duration usual_time_{0};    // of the first trial
    bool has_loopback_kinds_;
    std::uint64_t start_work_ = 0;        // see trial_tally
    std::uint64_t work_in_seed_ = 0;      // since the last trial with a start of its own
    exchange_sweep sweep_;                // only with a body
    std::array<node_tables, 2> tables_;   // as the base has it, and with several processors
    std::optional<delay_ladder> ladder_;  // only for a single program, and lengths that are drawn
    std::uint64_t trials_ = 0;
    std::uint64_t surveys_ = 0;
    struct draw_counts {
        std::uint64_t trials = 1;
        std::uint64_t with_stalls = 1;
    };
    std::array<draw_counts, 2> draws_;  // by stall_pace::is_eager
    rare_orders rare_orders_;
    fault_places in_faults_;
    std::set<std::pair<std::string, std::string>> used_;  // nodes and places
};

}  // namespace partita::detail
