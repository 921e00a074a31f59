#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "trial_odds.hpp"

namespace partita::detail {

struct drafted_fault : placed_fault {
    fault_kind kind{};
    node_id node{};
    std::vector<node_id> companions{};   ///< get the same step at the same time
    bool is_timed = true;                ///< false: no trial has shown when it meets its site
    std::optional<std::size_t> point{};  ///< of the inventory, at which it aims
    /// Null unless it is an ambush: its line and its details wait for sites within a time_window.
    const fault_form* ambush_form = nullptr;
    duration hit_time{0};  ///< of an ambush that has met a site
    // Set by trial_draft::add().
    std::vector<node_id> faulty{};
    std::optional<fault_step> ending{};

    [[nodiscard]] bool is_ambush() const { return ambush_form != nullptr; }
    [[nodiscard]] duration end() const { return length ? time + *length : duration::max(); }
};

/// A trial without the user's given lines. Its times count only the waits of its schedule, so a
/// step that waits for something else takes none. All faults pass add(), which enforces the plan.
class trial_draft {
   public:
    /// The space must outlive this.
    explicit trial_draft(const search_space& space)
        : world(space.undisturbed.application), space_(&space) {}
    /// Takes all lines, regardless of the plan. Requires: they are valid.
    trial_draft(const search_space&, const schedule&);

    /// Returns false, and has no effect, if the plan does not allow the fault next to the others.
    bool add(drafted_fault);
    /// Faster for one of many. Requires: it is a deviation that makes no node faulty.
    void add_light(const drafted_fault&);
    /// The same for a change by an operator. Its node counts as faulty until the next `await`.
    bool add_change(duration time, const command&);
    /// The last fault happens just before its end even without a site. Requires: it is an ambush
    /// that a step ends.
    void end_ambush_with_step();
    /// Removes what begins after that time.
    void cut_after(duration);
    [[nodiscard]] std::vector<drafted_fault> take_faults() { return std::exchange(faults_, {}); }
    /// Takes the times of its deviations from a trial, and drops those that it has not met.
    void learn_times(const measured_trial&);

    [[nodiscard]] const std::vector<drafted_fault>& faults() const { return faults_; }
    /// Of those that have a time and an end.
    [[nodiscard]] duration end_of_faults() const;
    /// Whether a step has ended or suspended the node by then.
    [[nodiscard]] bool is_held(node_id, duration) const;
    /// Whether a node counts as faulty until a step has seen it ready.
    [[nodiscard]] bool awaits_readiness() const;
    /// Of those steps, in order. One that any fault outlasts does not wait, and is left out.
    [[nodiscard]] std::vector<duration> ready_times() const;
    /// Whether its world has sites during `setup:` commands.
    [[nodiscard]] bool disturbs_setup() const;
    [[nodiscard]] schedule to_schedule(bool has_given_lines = true) const;

    application_reference world;
    std::shared_ptr<const trial_odds> odds;  ///< null unless it was drawn
    timed_steps work;
    struct light_fault {
        deviation line;
        duration time{0};
    };
    std::vector<light_fault> noise;  ///< of kinds that the plan allows without any limit
    std::size_t clients = SIZE_MAX;  ///< how many commands may overlap
    duration pace{0};                ///< see given_lines
    bool needs_restart = false;      ///< see drawn_trial
    bool keeps_evidence = false;     ///< see cluster_offer::without_overwrites

   private:
    struct outage {
        duration begin;
        duration end;
        node_id node;
        bool is_recovery = false;  ///< see add_outages()
    };

    void drop_blocked_commands(timed_steps&) const;
    void complete(drafted_fault&) const;
    [[nodiscard]] duration end_of_next(const step&, duration from) const;
    [[nodiscard]] duration end_of_effect(const drafted_fault&) const;
    [[nodiscard]] bool may_last_at(const drafted_fault&, duration) const;
    /// Whether it would last at one of ready_times(), on which a later fault relies.
    [[nodiscard]] bool spoils_ready_step(const drafted_fault&) const;
    /// `waits` is the result of ready_times().
    void add_outages(const drafted_fault&, const std::vector<duration>& waits,
                     std::vector<outage>&) const;
    [[nodiscard]] bool tolerates(std::vector<outage> added, bool is_full_stop) const;

    const search_space* space_;
    std::vector<drafted_fault> faults_;
};

/// A trial that has run, on which others can build.
struct known_trial {
    trial_draft draft;
    measured_trial measured;

    /// How far the trial has come by then: first in replies to clients, and then in sites.
    [[nodiscard]] std::pair<std::ptrdiff_t, std::ptrdiff_t> progress_at(duration) const;
};
using shared_origin = std::shared_ptr<const known_trial>;

}  // namespace partita::detail
