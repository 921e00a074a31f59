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

/// What a random search sets `latency` to in some schedules: neighbours overtake each other.
inline constexpr std::string_view jittering_latency = "uniform:100us..2ms";

/// The application's own faults with words to draw, each once, without the node that it strikes:
/// as many different ones as two hundred draws give, at most sixteen of one name.
[[nodiscard]] std::vector<fault_step> all_custom(const application&);

/// No command takes as long as this: only what an application does by itself happens later.
inline constexpr duration long_wait = std::chrono::minutes(1);
inline constexpr std::uint64_t long_wait_events_max = 10'000;
[[nodiscard]] duration longest_wait(const schedule&);

/// What a message may wait for, of the labels of a trial: what reached its node, or a timer there,
/// after it was sent.
[[nodiscard]] std::vector<std::string_view> events_after(std::string_view message,
                                                         const label_list& sites);

template <typename T>
const T& pick(const std::vector<T>& from, random_source& random) {
    return from[random.below(from.size())];
}

/// Draws whole schedules within a plan, and learns from their trials. Some are drawn afresh, as a
/// story: work, faults that begin and end, and time between. Others vary one that was tried, whose
/// sites are known: a recent one, or one that showed new behaviour. In most only some commands and
/// some kinds of fault may happen: many hide each other's effects (swarm testing, Groce et al.,
/// ISSTA 2012). What is drawn depends on the seed and on what was learned, in its order, alone.
class schedule_generator {
   public:
    struct options {
        std::uint64_t seed = 0;
        std::size_t commands_max = 0;    ///< of a workload; 0: as the application says
        const schedule* base = nullptr;  ///< see explore_options::base
    };
    /// All must outlive it. Requires: the application knows the reference's parameters.
    schedule_generator(const application&, const application_reference&, const fault_plan&,
                       const options&);

    [[nodiscard]] schedule draw();
    /// True: its trial did what none before did.
    bool learn(const schedule&, const trial_report&);
    /// How many different behaviours trials have shown.
    [[nodiscard]] std::size_t behaviours() const { return seen_.size(); }
    /// What commands that overlap violated without a fault, although the application never said
    /// that they may: from then on they do not. None: nothing.
    [[nodiscard]] const std::optional<violation>& overlap_violation() const {
        return overlap_violation_;
    }
    /// Whether a trial says nothing because commands overlapped that should not.
    [[nodiscard]] bool is_void(const trial_report& seen) const {
        return overlap_violation_ && seen.tally.clients > 1;
    }

   private:
    /// With the labels of the sites that its trial met.
    struct tried_schedule {
        partita::schedule schedule;
        label_list sites;
    };
    struct tried_schedules {
        std::vector<tried_schedule> all;
        std::size_t next = 0;  // the oldest
        /// In its place when there are that many.
        void keep(tried_schedule, std::size_t most);
    };
    using arsenal = std::vector<fault_kind>;
    /// Of trials with clients that overlap and without faults: so many hold before faults come in.
    static constexpr std::uint64_t overlaps_tested = 64;
    void learn_overlap(const trial_report&);
    void learn_patience(duration waited, std::uint32_t events);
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
    void vary(const arsenal&, const tried_schedule& from, schedule&);
    [[nodiscard]] arsenal draw_arsenal(bool lasting_only = false);
    [[nodiscard]] std::optional<step> draw_command();
    [[nodiscard]] step draw_command_at(node_id);
    [[nodiscard]] std::int64_t tempo();
    [[nodiscard]] step draw_wait();
    [[nodiscard]] std::vector<step> draw_scene(const arsenal&);
    void ask_everybody(command, std::vector<step>& into);
    [[nodiscard]] std::optional<fault_step> draw_fault(const arsenal&,
                                                       const std::string& where = {});
    void add_deviation(const arsenal&, const tried_schedule& from, schedule&);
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
    tried_schedules recent_;             // without deviations
    tried_schedules fertile_;            // showed something new
    tried_schedules calm_;               // held, without faults
    tried_schedules contests_;           // of those, two or three commands at once
    digest_table<std::monostate> seen_;  // behaviours
    std::uint64_t marks_ = 0;            // occurrences that happened
    std::string focus_;                  // of the schedule that is being drawn; see draw_command()
    std::int64_t tempo_ = 0;             // likewise; see tempo()
    /// Milliseconds that the slowest command took which ended ok: undisturbed, and lately.
    std::array<std::int64_t, 2> pace_{2, 2};
    bool strikes_late_ = false;  // likewise; see draw_act()
    std::size_t clients_ = 1;    // likewise; see draw_clients()
    std::uint64_t overlaps_held_ = 0;
    std::optional<violation> overlap_violation_;
    duration patience_ = long_wait;  // the longest wait that is known to make few events
    duration patience_max_ = 7 * std::chrono::hours(24);
    std::uint32_t patient_trials_ = 0;  // that waited for so long
    random_source random_;
};

/// The most commands of a workload, and how many of them may overlap.
struct workload_bounds {
    std::size_t commands = 0;
    std::size_t clients = 1;
};

/// The schedule without what its model or the plan does not allow: commands whose preconditions
/// fail when each before them went well, more clients or commands than there may be, faults beyond
/// their number, or more faulty nodes at once than tolerated.
[[nodiscard]] schedule allowed_of(const application&, const fault_plan&, const workload_bounds&,
                                  schedule);

}  // namespace partita::detail
