#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <partita/faults/fault_row.hpp>
#include <partita/runtime/random_source.hpp>
#include <partita/schedules/trial.hpp>
#include <partita/text/digest_table.hpp>
#include <partita/trials/application.hpp>

namespace partita::detail {

/// The `latency` of some random schedules. It reorders messages sent at about the same time.
inline constexpr std::string_view jittering_latency = "uniform:100us..2ms";

/// Returns distinct instances of the custom faults that have generators, with a placeholder for the
/// node. Draws up to 200 times per fault and keeps at most 16 instances.
[[nodiscard]] std::vector<fault_step> all_custom(const application&);

/// Longer than any command. Only the application's background activity happens later.
inline constexpr duration long_wait = std::chrono::minutes(1);
inline constexpr std::uint64_t long_wait_events_max = 10'000;
[[nodiscard]] duration longest_wait(const schedule&);

/// Returns the labels that a message may wait for: messages to and timers at its destination, after
/// it was sent.
[[nodiscard]] std::vector<std::string_view> events_after(std::string_view message,
                                                         const label_list& sites);

template <typename T>
const T& pick(const std::vector<T>& items, random_source& random) {
    return items[random.below(items.size())];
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

    [[nodiscard]] schedule draw();
    /// Returns true if the trial showed new behaviour.
    bool learn(const schedule&, const trial_report&);
    /// How many different behaviours trials have shown.
    [[nodiscard]] std::size_t behaviours() const { return behaviours_.size(); }
    /// The violation, if any, that undeclared overlap of commands caused without a fault. Once it
    /// is set, commands no longer overlap.
    [[nodiscard]] const std::optional<violation>& overlap_violation() const {
        return overlap_violation_;
    }
    /// Whether to ignore a trial because its commands overlapped and must not.
    [[nodiscard]] bool is_void(const trial_report& report) const {
        return overlap_violation_ && report.tally.clients > 1;
    }

   private:
    /// A schedule with the labels of the sites that its trial reached.
    struct tried_schedule {
        partita::schedule schedule;
        label_list sites;
    };
    struct tried_schedules {
        std::vector<tried_schedule> all;
        std::size_t next = 0;  // the oldest
        /// Replaces the oldest entry once there are `limit`.
        void keep(tried_schedule, std::size_t limit);
    };
    using arsenal = std::vector<fault_kind>;
    /// This many trials with overlapping clients must hold before faults are added to them.
    static constexpr std::uint64_t overlaps_tested = 64;
    void learn_overlap(const trial_report&);
    void learn_patience(duration wait_time, std::uint32_t events);
    [[nodiscard]] std::size_t draw_clients();
    [[nodiscard]] schedule drawn_with_faults(const arsenal&);
    [[nodiscard]] schedule drawn_in_any_way(const arsenal&, bool must_be_calm);
    [[nodiscard]] schedule calm();
    [[nodiscard]] schedule between_events();
    [[nodiscard]] schedule contest();
    [[nodiscard]] schedule bad_network(const tried_schedule& calm);
    [[nodiscard]] schedule around_base();
    void add_lasting_fault(const arsenal&, schedule&);
    void vary_world(std::map<std::string, std::string>& parameters);
    [[nodiscard]] schedule story(const arsenal&);
    [[nodiscard]] schedule acts(const arsenal&);
    [[nodiscard]] schedule rotation(fault_kind);
    [[nodiscard]] std::vector<step> draw_act(const arsenal&);
    [[nodiscard]] schedule variation(const arsenal&);
    void vary(const arsenal&, const tried_schedule& origin, schedule&);
    [[nodiscard]] arsenal draw_arsenal(bool lasting_only = false);
    [[nodiscard]] std::optional<step> draw_command();
    [[nodiscard]] step draw_command_at(node_id);
    [[nodiscard]] std::int64_t tempo();
    [[nodiscard]] step draw_wait();
    [[nodiscard]] std::vector<step> draw_scene(const arsenal&);
    void ask_everybody(command, std::vector<step>& steps);
    [[nodiscard]] std::optional<fault_step> draw_fault(const arsenal&,
                                                       const std::string& target = {});
    void add_deviation(const arsenal&, const tried_schedule& origin, schedule&);
    void insert(schedule&, step);

    const application& application_;
    const application_reference& reference_;
    const fault_plan& plan_;
    const schedule* base_;
    std::vector<node_id> nodes_;
    std::size_t commands_max_;
    std::size_t clients_most_;                         // 0: unknown
    std::vector<const command_definition*> commands_;  // with arguments to draw
    std::vector<const command_definition*> in_use_;    // of the schedule that is being drawn
    std::vector<fault_step> custom_;
    std::vector<site_action> actions_;
    tried_schedules recent_;    // without deviations
    tried_schedules fertile_;   // showed new behaviour
    tried_schedules calm_;      // held, without faults
    tried_schedules contests_;  // of those, two or three commands at once
    digest_table<std::monostate> behaviours_;
    std::uint64_t marks_ = 0;  // occurrences that happened
    std::string focus_;        // of the schedule that is being drawn; see draw_command()
    std::int64_t tempo_ = 0;   // likewise; see tempo()
    /// Latency in ms of the slowest successful command: in the undisturbed and the latest trial.
    std::array<std::int64_t, 2> pace_{2, 2};
    bool injects_late_ = false;  // per schedule; see draw_act()
    std::size_t clients_ = 1;    // per schedule; see draw_clients()
    std::uint64_t overlaps_held_ = 0;
    std::optional<violation> overlap_violation_;
    duration patience_ = long_wait;  // the longest wait that is known to make few events
    duration patience_max_ = 7 * std::chrono::hours(24);
    std::uint32_t patient_trials_ = 0;  // trials that waited for patience_
    random_source random_;
};

/// The most commands of a workload, and how many of them may overlap.
struct workload_bounds {
    std::size_t commands = 0;
    std::size_t clients = 1;
};

/// Removes what the model or the plan forbids: commands whose precondition fails (assuming that
/// earlier ones succeed), excess clients, commands and faults, and faults that exceed the tolerated
/// number of simultaneously faulty nodes.
[[nodiscard]] schedule allowed_of(const application&, const fault_plan&, const workload_bounds&,
                                  schedule);

}  // namespace partita::detail
