#pragma once

#include <map>
#include <set>

#include <partita/trials/cluster_offer.hpp>
#include <partita/trials/explore.hpp>

#include "call_sweep.hpp"
#include "fault_placer.hpp"
#include "given_lines.hpp"
#include "kept_trials.hpp"
#include "program_points.hpp"
#include "program_worlds.hpp"
#include "search_odds.hpp"
#include "search_recall.hpp"

namespace partita::detail {

/// A schedule without the given lines, and what its trial is meant to try.
struct program_draft {
    struct aim {
        chosen_point point;
        std::variant<fault_step, deviation> line;
        /// Whether the trial equals the measured one up to this fault.
        bool is_exact = true;
    };

    partita::schedule schedule;
    std::vector<aim> aims{};
    std::optional<world_purpose> purpose{};
    bool disturbs_first_start = false;
    bool is_extension = false;  ///< of a kept trial
    /// It repeats a power loss of an earlier trial, so the same files must be durable.
    bool keeps_setup = false;
    bool surveys_fault = false;
    /// No other trial builds on it: its steps have no fixed times, or its faults exceed the usual.
    bool stands_alone = false;
    bool has_long_fault = false;
    std::uint32_t growth = 1;  ///< see explore_outcome::growth_max
    std::uint64_t cost = 1;    ///< see drawn_trial
    /// Set if an earlier search has left it; see search_recall::take().
    std::optional<std::pair<std::uint64_t, remembered_trial>> recalled{};
    std::optional<sweep_turn> turn{};

    [[nodiscard]] bool runs_single_test() const { return turn && !turn->single_test.empty(); }
};

/// Draws the faults for programs that bring their own clients. Their trials are expensive, so it
/// measures them, and keeps an inventory of the fault points that they show. Each trial takes its
/// first fault from there, and shares all that precedes it with the measured trial. The output
/// depends only on the seed and the sequence of calls.
///
/// program_generator.cpp learns from trials, and the files of shapes draw them.
class program_generator {
   public:
    /// The given lines and the application must outlive this.
    program_generator(const application&, const given_lines&, fault_plan, std::uint64_t seed);
    program_generator(const program_generator&) = delete;
    program_generator& operator=(const program_generator&) = delete;

    /// `trial` is the draft with the given lines. Returns whether it has shown a new fault point,
    /// a new wording of output or progress towards an assertion.
    bool learn(const program_draft&, const schedule& trial, const trial_report&);
    /// Counts the draft of another generator that has learned from the same first trial.
    void adopt(const program_draft&);

    /// Call before the first trial.
    void configure(const explore_options&);

    /// Call once before each draw. Returns a trial without faults, if one is due.
    [[nodiscard]] std::optional<program_draft> next_world();
    /// For a search in which no fault can act.
    [[nodiscard]] program_draft draw_other_seed();

    // When the shapes apply; see program_shapes.cpp.
    [[nodiscard]] bool draws_workloads() const { return worlds_.draws_workloads(); }
    [[nodiscard]] bool can_place_any() const { return can_place_any_; }
    [[nodiscard]] bool has_one_node() const { return nodes_.size() == 1; }
    [[nodiscard]] bool has_failed() const { return has_failed_; }
    [[nodiscard]] bool has_other_kinds() const { return !other_kinds_.empty(); }
    [[nodiscard]] bool is_turn_of_durability() const;
    [[nodiscard]] bool has_untorn_syncs() const;
    [[nodiscard]] bool has_idle_connections() const;
    [[nodiscard]] bool is_turn_of_slow_disks() const;
    [[nodiscard]] bool is_turn_of_stuck_disk() const;
    [[nodiscard]] bool can_fail_together() const;
    [[nodiscard]] bool can_count_operations() const;
    [[nodiscard]] bool has_recoveries() const;
    [[nodiscard]] bool has_new_recoveries() const;
    [[nodiscard]] std::uint32_t weight_of_extensions() const;
    [[nodiscard]] std::uint32_t weight_of_recalled() const;
    [[nodiscard]] std::uint32_t weight_of_outages() const;
    /// Whether it draws the workload of several servers.
    [[nodiscard]] bool is_replicated() const;
    [[nodiscard]] std::uint32_t weight_of_rounds() const;
    [[nodiscard]] std::uint32_t weight_of_full_stops() const;
    [[nodiscard]] std::uint32_t weight_of_long_faults() const;
    [[nodiscard]] std::uint32_t weight_of_operations() const;
    [[nodiscard]] std::uint32_t weight_of_calls() const;
    [[nodiscard]] std::uint32_t weight_of_call_pairs() const;
    [[nodiscard]] bool is_turn_of_growth() const;
    [[nodiscard]] bool is_turn_of_first_start() const;
    [[nodiscard]] std::uint64_t first_start_draws() const { return first_start_draws_; }

    /// The next fault at a call that existing tests cause.
    [[nodiscard]] program_draft draw_at_call() { return as_draft(sweep_.value().take_single()); }
    [[nodiscard]] program_draft draw_at_pair() { return as_draft(sweep_.value().take_pair()); }
    [[nodiscard]] program_draft draw_one_point();
    /// Points of one world, each at its site.
    [[nodiscard]] program_draft draw_several_points();
    /// A point, and then one fault after the other until the workload ends.
    [[nodiscard]] program_draft draw_filled();
    /// All disks are a little slow during the whole workload.
    [[nodiscard]] program_draft draw_slow_disks();
    /// One sync takes several seconds, at each node in turn.
    [[nodiscard]] program_draft draw_stuck_disk();
    /// The same fault of several nodes at once.
    [[nodiscard]] program_draft draw_together();
    /// The same fault several times, with a recovery in between.
    [[nodiscard]] program_draft draw_repeated();
    /// One fault that outlasts the workload, at each node in turn.
    [[nodiscard]] program_draft draw_outage();
    /// A fault of each server in turn, with calls around each beginning and end.
    [[nodiscard]] program_draft draw_rounds();
    /// All servers are killed, or lose power, in the middle of calls.
    [[nodiscard]] program_draft draw_full_stop();
    /// A fault that outlasts the timers of the programs.
    [[nodiscard]] program_draft draw_long_fault();
    /// The steps of an operator, with calls and faults during and between them.
    [[nodiscard]] program_draft draw_operations();
    /// A fault that lasts until the clients have had a number of answers.
    [[nodiscard]] program_draft draw_for_operations();
    /// An earlier trial, and a point that only follows its faults.
    [[nodiscard]] program_draft draw_in_recovery();
    /// A kept trial, and further faults anywhere after its sign.
    [[nodiscard]] program_draft draw_extension();
    /// Many times the usual operations, faults and time.
    [[nodiscard]] program_draft draw_grown();
    /// A trial that an earlier search has left.
    [[nodiscard]] program_draft draw_recalled();
    [[nodiscard]] program_draft draw_in_first_start();
    /// A power loss of as many nodes as the plan allows, just after the last reply to one step. The
    /// later steps are left out.
    [[nodiscard]] program_draft draw_loss_after_reply();
    /// A torn write at the class of sync that has had the fewest.
    [[nodiscard]] program_draft draw_at_each_sync();
    /// The same for the reset of an idle connection.
    [[nodiscard]] program_draft draw_idle_reset();
    /// One fault, with the rest of the workload during it or around its end.
    [[nodiscard]] program_draft draw_work_in_fault();
    /// A fault of a kind that has no placement_rule, or in a form that its rule does not draw.
    [[nodiscard]] program_draft draw_other_kind();

    /// An earlier trial whose faults have probably reached code that no survey has seen.
    [[nodiscard]] std::optional<program_draft> take_trial_for_survey();

    /// Sets the inventory, and adds the kinds and times without faults to `left_out`.
    void report(explore_outcome&) const;

   private:
    using rule_at_moment = std::pair<const placement_rule*, moment>;
    struct unsurveyed_trial {
        shared_trial trial;
        std::uint64_t kinds = 0;  ///< see trial_tally::acting_kinds
        std::optional<sign_sort> news{};
    };
    /// A schedule that is being drawn.
    struct sketch {
        shared_trial origin;
        timed_faults faults;
        std::vector<program_draft::aim> aims{};
        std::set<node_id> spared{};  ///< by draw_place()
    };

    // program_generator.cpp
    void learn_kinds(const measured_trial&);
    void learn_calls(const measured_trial& world);
    void learn_work(const program_draft&, const trial_report&);
    void credit(const program_draft&, const measured_trial&, const schedule& trial,
                const trial_report&);
    bool learn_world(const shared_trial&, std::optional<world_purpose>);
    /// Returns the earliest moment of a new point, or null.
    const moment* learn_recoveries(const shared_trial&, const timed_faults&, bool is_divided);
    /// `new_point` may be null.
    void offer_to_keep(const program_draft&, const shared_trial&, sign_log::signs,
                       const moment* new_point);
    void offer_for_survey(unsurveyed_trial);
    /// Later moments follow a step whose length is not known.
    [[nodiscard]] duration last_placed_time(const measured_trial&) const;
    [[nodiscard]] search_memory memory_after(std::uint64_t trials) const;
    [[nodiscard]] site_phase phase_in(const measured_trial& world, duration time) const;
    [[nodiscard]] bool is_usable(fault_kind) const;
    /// The end of the time in which clients notice a fault at once.
    [[nodiscard]] duration last_moment_of(const measured_trial&) const;
    /// The declared values that no fault has met, as `NAME=VALUE`.
    [[nodiscard]] std::vector<std::string> untried_values() const;
    void name_unused_kinds(explore_outcome&) const;
    void name_times_without_faults(std::vector<std::string>& lines) const;

    // slow_disk_shapes.cpp
    /// The nodes of the plan that use their disks.
    [[nodiscard]] std::set<node_id> writers_in(const measured_trial&) const;
    [[nodiscard]] bool draws_disk_delays() const;

    // deep_shapes.cpp
    [[nodiscard]] std::optional<rule_at_moment> draw_new_place(kept_trials::entry&,
                                                               const timed_faults&, duration begin,
                                                               bool is_first);
    [[nodiscard]] std::optional<timed_faults> with_more_room(kept_trials::entry&);
    void remember_failure(const program_draft&, const violation&);
    [[nodiscard]] program_draft as_extension(const timed_faults&, const measured_trial& origin);
    void begin_growth_if_due();

    // cluster_shapes.cpp
    /// A trial without the calls of its world, whose faults have only times.
    struct cluster_sketch {
        shared_trial world;
        timed_faults faults;
        std::vector<work_burst> bursts{};
        duration time{0};  ///< up to which it is drawn
        percent_chance admin_with_burst{0};
        std::set<node_id> recovering{};  ///< have had a fault, and may not be ready yet
    };
    [[nodiscard]] cluster_sketch begin_cluster_trial();
    /// Those that the plan covers. The one that the others talk to is usually the first.
    [[nodiscard]] std::vector<node_id> draw_turns(const measured_trial& world);
    /// The rules that take a node away at any time, for as long as the search likes.
    [[nodiscard]] rule_list lasting_rules() const;
    [[nodiscard]] std::vector<fault_kind> full_stop_kinds() const;
    void add_burst(cluster_sketch&, duration time);
    /// Lets that time pass, with calls and `admin` steps. Those prefer the victim, if there is one.
    void add_work(cluster_sketch&, duration length, node_id victim = {});
    void await_recovery(cluster_sketch&, node_id victim);
    /// Adds a fault that begins now, and lets its time pass.
    void add_round(cluster_sketch&, const placement_rule&, node_id victim, duration length);
    void add_any_round(cluster_sketch&, node_id victim);
    [[nodiscard]] fault_step draw_cut(node_id victim);
    [[nodiscard]] schedule with_calls(cluster_sketch);
    [[nodiscard]] schedule draw_cluster_world(world_purpose, schedule usual);
    void redraw_late_calls(sketch&);
    void name_unused_operations(explore_outcome&) const;

    // fault_shapes.cpp
    [[nodiscard]] program_draft as_draft(std::pair<sweep_turn, schedule>);
    [[nodiscard]] sketch begin_in_world();
    /// Requires: the filter has a point.
    [[nodiscard]] sketch begin_at_point(const point_filter&);
    void add_point(const chosen_point&, sketch&);
    /// Draws a rule, and a moment of the origin in that time at which the plan has room for it.
    /// `is_timed`: an earlier fault has moved the sites, so the moment has none.
    [[nodiscard]] std::optional<rule_at_moment> draw_place(const rule_list&, const sketch&,
                                                           std::pair<duration, duration> time,
                                                           bool is_timed);
    void add_together(const placement_rule&, const moment&, sketch&);
    void fill(sketch&, std::size_t turns_max);
    /// Whether the plan allows the latest of these faults if it overlaps all nodes in `faulty`. If
    /// so, adds its own to them. `gap`: since the previous fault.
    [[nodiscard]] bool fits_overlap(const timed_faults&, const placement_rule&,
                                    std::set<node_id>& faulty, duration gap) const;
    void add_other_kind(sketch&);
    void bound_lengths();
    /// That node, and then the others that the plan covers in a random order.
    [[nodiscard]] std::vector<node_id> draw_victims(node_id first);
    /// May end the workload early, and restart the servers after it.
    [[nodiscard]] program_draft follow_up(sketch);
    [[nodiscard]] program_draft finish(schedule, std::vector<program_draft::aim> = {});

    const application& application_;
    const cluster_offer* offer_ = application_.cluster_offer.get();  // may be null
    const given_lines& lines_;
    fault_plan plan_;
    std::vector<node_id> nodes_;
    random_source random_;
    fault_placer placer_{plan_, nodes_, random_};
    rule_list rules_;            // that the plan allows
    rule_list later_rules_;      // they join the others when a trial has shown child processes
    rule_list call_rules_;       // the same, when one has shown a call that they suit
    std::string skipped_tests_;  // their number, unless there are none
    std::optional<call_sweep> sweep_;  // null unless existing tests are the workload
    std::string encrypted_call_;       // the first that a trial has shown
    program_points points_{plan_, rules_, random_};
    program_worlds worlds_{application_, lines_, random_};

    shared_trial first_world_;
    shared_trial latest_world_;
    duration measured_time_{0};  // of the first world, from its first step
    sign_log signs_;
    std::vector<std::pair<violation, schedule>> failures_;  // for later searches
    std::uint64_t first_start_draws_ = 0;
    std::uint64_t fault_surveys_ = 0;
    kept_trials kept_trials_;
    std::optional<search_recall> recall_;  // null unless the search has a memory
    std::vector<unsurveyed_trial> unsurveyed_;
    std::uint64_t surveyed_kinds_ = 0;  // since all were last covered
    /// The parameters, with their values, of the trials that have tried a point.
    std::set<std::pair<std::string, std::string>> tried_values_;
    std::vector<fault_kind> other_kinds_;
    std::vector<fault_kind> packet_kinds_;  // allowed, but not worth drawing
    bool can_place_any_ = false;
    bool has_failed_ = false;
    std::uint64_t draws_ = 0;  // with faults
    std::uint64_t slow_trials_ = 0;
    std::uint64_t stuck_trials_ = 0;
    std::uint64_t losses_after_replies_ = 0;
    std::uint64_t earlier_trials_ = 0;  // of the searches that this one continues
    // The turns of the shapes for clusters.
    std::uint64_t rounds_ = 0;
    std::uint64_t full_stops_ = 0;
    std::uint64_t operations_ = 0;
    std::uint64_t long_work_ = 0;  // a part of `own_work_`
    duration longest_timer_{0};
    duration outlasted_timer_{0};
    duration next_timer_{0};
    // Growth.
    std::optional<std::uint64_t> growth_begin_;  // in trials
    std::uint32_t growth_bound_ = 1;             // so that a trial stays within its bounds
    std::uint64_t outages_ = 0;
    std::uint32_t growth_max_ = 1;
    std::uint64_t usual_work_ = 0;  // of the first trial, after its set-up
    std::uint64_t own_work_ = 0;    // the same, of all that have not grown
    std::uint64_t grown_work_ = 0;  // of the others
};

}  // namespace partita::detail
