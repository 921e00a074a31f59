#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <engine/editing/schedule_parts.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/faults/kind.hpp>
#include <partita/runtime/random_source.hpp>
#include <partita/schedules/trial.hpp>
#include <partita/text/digest_table.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/explore.hpp>
#include <partita/trials/sampling.hpp>
#include <partita/trials/system_kind.hpp>

#include "actor_odds.hpp"

namespace partita::detail {

/// The action at the site. For a wait, draws what it waits for from `sites`, those of a trial.
[[nodiscard]] deviation draw_deviation_at(std::string_view site, site_action,
                                          const label_list& sites, random_source&);

/// Whether the first argument names an object, such as a key. A number or a duration counts
/// as a value, and repeating it would hide which command wrote it.
[[nodiscard]] bool names_object(const command&);

/// Also true for a kill.
[[nodiscard]] bool is_crash(const deviation&);

/// A partition between the first `count` nodes and the others.
[[nodiscard]] fault_step split_after(std::size_t count, std::vector<node_id> nodes);

/// Returns the step that ends a fault. Unlike end(), it knows the application's custom faults.
[[nodiscard]] fault_step ending_of(const application&, const fault_step&);

const auto& pick(const auto& items, random_source& random) {
    return items[random.below(items.size())];
}

/// Requires: some item has a weight above 0.
const auto& pick_weighted(const auto& items, random_source& random, const auto& weight_of) {
    std::uint64_t total = 0;
    for (const auto& each : items) total += weight_of(each);
    std::uint64_t rest = random.below(total);
    auto chosen = std::begin(items);
    for (; rest >= weight_of(*chosen); ++chosen) rest -= weight_of(*chosen);
    return *chosen;
}

/// Generates schedules within a plan and learns from their trials. Some are new sequences of
/// commands, faults and waits. Others mutate a schedule whose sites are known: a recent one, or one
/// that showed new behaviour. Most use a subset of the commands and fault kinds, because these can
/// mask each other (swarm testing, Groce et al., ISSTA 2012). The output depends only on the seed
/// and the sequence of learn() calls.
class schedule_generator {
   public:
    struct options {
        std::uint64_t seed = 0;
        std::size_t commands_max = 0;    ///< per workload; 0: application::commands_most
        const schedule* base = nullptr;  ///< see explore_options::base
    };
    /// The arguments must outlive the generator. Requires: the reference's parameters are valid.
    schedule_generator(const application&, const application_reference&, const fault_plan&,
                       const options&);

    /// Call before each shape: draws the clients, the commands and the kinds of its schedule.
    void begin_draw();
    /// Whether even an undisturbed command waits for a timeout, as in an election. Lasting faults
    /// then find more bugs than single deviations.
    [[nodiscard]] bool has_timeouts() const;

    // When the shapes apply; see actor_shapes.cpp.
    [[nodiscard]] bool draws_workloads() const { return base_ == nullptr; }
    [[nodiscard]] bool has_commands() const { return !commands_.empty(); }
    /// False while undeclared overlap of commands is tested, which must hold without faults first.
    [[nodiscard]] bool has_faults() const { return !tests_overlap_; }
    [[nodiscard]] bool has_base_faults() const;
    [[nodiscard]] bool has_tried() const { return !recent_.all.empty(); }
    [[nodiscard]] bool has_fault_free() const { return !fault_free_.all.empty(); }
    [[nodiscard]] bool has_crashed() const { return !crashed_.all.empty(); }
    [[nodiscard]] bool has_concurrent() const { return clients_ > 1 && !concurrent_.all.empty(); }
    [[nodiscard]] bool can_rotate() const;
    [[nodiscard]] bool can_cut() const;
    [[nodiscard]] bool can_omit() const {
        return has_fault_free() && plan_.allows(fault_kind::omission);
    }
    [[nodiscard]] bool can_split() const;
    [[nodiscard]] bool is_turn_of_local_waits() const;

    [[nodiscard]] schedule draw_fault_free();
    [[nodiscard]] schedule draw_story();
    [[nodiscard]] schedule draw_acts();
    [[nodiscard]] schedule draw_rotation();
    [[nodiscard]] schedule draw_split();
    [[nodiscard]] schedule draw_quorums();
    [[nodiscard]] schedule draw_one_object();
    [[nodiscard]] schedule draw_at_leader();
    [[nodiscard]] schedule draw_half_done();
    [[nodiscard]] schedule draw_variation();
    [[nodiscard]] schedule draw_between_events();
    [[nodiscard]] schedule draw_after_crash();
    [[nodiscard]] schedule draw_broadcast_faults();
    [[nodiscard]] schedule draw_local_wait();
    /// Completes the result of one of the functions above.
    [[nodiscard]] schedule within_plan(schedule) const;
    [[nodiscard]] schedule draw_around_base();
    [[nodiscard]] schedule draw_other_world(schedule);

    /// Appends a command, which may observe what a fault has done, unless the workload is fixed.
    [[nodiscard]] schedule with_final_command(schedule);

    /// What the plan allows at sites, except for local waits.
    [[nodiscard]] const std::vector<site_action>& actions() const { return actions_; }
    [[nodiscard]] bool may_affect(const site_parts&) const;
    /// Whether the plan allows all faults that the schedule has in addition to the base.
    [[nodiscard]] bool allows_faults_of(const schedule&) const;

    /// Returns true if the trial showed new behaviour.
    bool learn_behaviours(const trial_report&);
    void learn(const schedule&, const trial_report&, bool is_fresh);
    /// Also call this for the trials of draw_at_leader().
    void learn_leader(const schedule&, const trial_report&);
    /// How many different behaviours trials have shown.
    [[nodiscard]] std::size_t behaviours() const { return behaviours_.size(); }
    /// The violation, if any, that undeclared overlap of commands caused without a fault. Once it
    /// is set, commands no longer overlap.
    [[nodiscard]] const std::optional<violation>& overlap_violation() const {
        return overlap_violation_;
    }
    /// Whether to ignore a trial because its commands overlapped and must not.
    [[nodiscard]] bool is_discarded(const trial_report& report) const {
        return overlap_violation_ && report.tally.clients > 1;
    }

   private:
    /// A schedule with the labels of the sites that its trial reached.
    struct tried_schedule {
        partita::schedule schedule;
        label_list sites;
        node_id initiator{};  ///< see trial_tally
    };
    struct tried_schedules {
        std::vector<tried_schedule> all;
        std::size_t next = 0;  // the oldest
        /// Replaces the oldest entry once there are `limit`.
        void keep(tried_schedule, std::size_t limit);
    };
    using kind_list = std::vector<fault_kind>;
    /// This many trials with overlapping clients must hold before faults are added to them.
    static constexpr std::uint64_t overlaps_tested = 64;
    [[nodiscard]] bool happens(actor_odds_table::ratio event) { return event.draw(random_); }
    void learn_overlap(const trial_report&);
    void learn_wait_cost(duration wait_time, std::uint32_t events);
    [[nodiscard]] std::size_t draw_clients();
    [[nodiscard]] schedule draw_concurrent();
    [[nodiscard]] schedule draw_network_faults(const tried_schedule& origin);
    [[nodiscard]] kind_list rotating_kinds() const;
    [[nodiscard]] node_id draw_node_except(node_id);
    [[nodiscard]] schedule draw_observed();
    [[nodiscard]] schedule draw_first_leader();
    [[nodiscard]] std::optional<fault_step> draw_slowness(node_id);
    [[nodiscard]] fault_step draw_cut_around(node_id);
    void add_act_at(node_id leader, schedule&);
    void use_only_last_command_of(const schedule&);
    [[nodiscard]] bool is_application_message(std::string_view label) const;
    [[nodiscard]] std::vector<std::vector<std::string_view>> broadcasts_in(
        const tried_schedule&) const;
    void add_during(const std::optional<fault_step>&, std::vector<step> inner, schedule&) const;
    [[nodiscard]] kind_list allowed_of(kind_list) const;
    /// Injects the fault before the step at `from` and ends it before the step at `to`.
    void insert_fault(std::vector<step>&, const fault_step&, std::size_t from,
                      std::size_t to) const;
    void add_lasting_fault(const kind_list&, schedule&);
    void vary_world(std::map<std::string, std::string>& parameters);
    [[nodiscard]] schedule draw_empty();
    [[nodiscard]] std::vector<step> draw_act(const kind_list&);
    void vary(const kind_list&, const tried_schedule& origin, schedule&);
    [[nodiscard]] kind_list draw_kinds(bool lasting_only = false);
    [[nodiscard]] std::optional<command> draw_command();
    [[nodiscard]] command draw_command_after(const std::string& previous);
    [[nodiscard]] command draw_command_at(node_id);
    [[nodiscard]] std::int64_t time_scale_ms();
    [[nodiscard]] step draw_wait();
    [[nodiscard]] step draw_wait(std::int64_t min_ms, std::int64_t max_ms);
    [[nodiscard]] std::vector<node_id> shuffled_nodes();
    [[nodiscard]] std::vector<step> draw_scene(const kind_list&);
    void run_on_several_nodes(command, std::vector<step>& steps);
    [[nodiscard]] std::optional<fault_step> draw_fault(const kind_list&,
                                                       const std::string& target = {});
    void add_deviation(const kind_list&, const tried_schedule& origin, schedule&);
    void add_deviation(fault_kind, const label_list& sites, const tried_schedule& origin,
                       schedule&);
    void insert(schedule&, step);

    const application& application_;
    system_kind system_ = system_of(application_);
    const application_reference& reference_;
    fault_plan plan_;  // without the kinds that do not apply to the application
    const schedule* base_;
    std::vector<node_id> nodes_;
    std::size_t commands_max_;
    std::size_t clients_max_;                          // 0: unknown
    std::vector<const command_definition*> commands_;  // those with an argument generator
    std::vector<fault_step> custom_;
    std::vector<site_action> actions_;
    tried_schedules recent_;            // without deviations
    tried_schedules novel_;             // showed new behaviour
    tried_schedules fault_free_;        // had no faults and no violation
    tried_schedules concurrent_;        // had no faults, and all commands at once
    tried_schedules crashed_;           // had few faults, and a crash at an event
    std::vector<tried_schedules> led_;  // may have a leader; by their number of faults
    digest_table<std::monostate> behaviours_;
    std::uint64_t marks_ = 0;                  // occurrences that happened
    std::int64_t undisturbed_latency_ms_ = 2;  // of the slowest successful command
    std::int64_t latest_latency_ms_ = 2;       // the same in the latest trial
    std::uint64_t overlaps_held_ = 0;
    std::optional<violation> overlap_violation_;
    duration long_wait_ = long_wait;  // the longest wait that is known to make few events
    duration long_wait_max_ = 7 * std::chrono::hours(24);
    std::uint32_t long_wait_trials_ = 0;  // trials that waited for long_wait_
    std::uint64_t draws_ = 0;
    random_source random_;

    // The choices for the schedule that is being drawn.
    std::vector<const command_definition*> in_use_;  // a subset of commands_
    kind_list kinds_;
    bool tests_overlap_ = false;
    std::string focus_;               // the object that most commands name
    std::int64_t time_scale_ms_ = 0;  // 0: not drawn yet
    bool injects_late_ = false;       // a fault may begin in the middle of an act
    std::size_t clients_ = 1;         // how many commands may overlap
};

/// The most commands of a workload, and how many of them may overlap.
struct workload_bounds {
    std::size_t commands = 0;
    std::size_t clients = 1;
};

/// Removes what the model or the plan forbids: commands whose precondition fails (assuming that
/// earlier ones succeed), excess clients, commands and faults, and faults that exceed the tolerated
/// number of simultaneously faulty nodes.
[[nodiscard]] schedule restrict_to_plan(const application&, const fault_plan&,
                                        const workload_bounds&, schedule);

}  // namespace partita::detail
