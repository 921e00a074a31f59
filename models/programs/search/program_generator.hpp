#pragma once

#include <deque>
#include <map>
#include <set>

#include <partita/trials/explore.hpp>

#include "fault_placer.hpp"
#include "given_lines.hpp"
#include "sync_classes.hpp"

namespace partita::detail {

/// Draws the faults for programs that bring their own clients. Their trials are expensive, so it
/// measures undisturbed ones, and places faults at moments of those. Most trials have one of two
/// worlds, and thus share everything before their first fault. The output depends only on the seed
/// and the sequence of calls.
class program_generator {
   public:
    /// All schedules of this class are without the given lines. Those and the application must
    /// outlive this.
    program_generator(const application&, const given_lines&, fault_plan, std::uint64_t seed);
    program_generator(const program_generator&) = delete;
    program_generator& operator=(const program_generator&) = delete;

    void learn(const schedule&, const trial_report&);

    // When the shapes apply; see program_shapes.cpp.
    /// Call once before each draw.
    [[nodiscard]] bool needs_world();
    [[nodiscard]] bool draws_workloads() const { return draws_workloads_; }
    [[nodiscard]] bool can_place(fault_shape) const;
    [[nodiscard]] bool can_place_any() const { return !usable_rules_.empty(); }
    [[nodiscard]] bool has_other_kinds() const { return !other_kinds_.empty(); }
    [[nodiscard]] bool can_tear_write() const;
    [[nodiscard]] bool is_turn_of_durability() const;
    [[nodiscard]] bool has_untorn_syncs() const { return world_with_untorn_syncs() != nullptr; }
    [[nodiscard]] bool can_move_workload() const { return draws_workloads_ && can_place_any(); }
    [[nodiscard]] bool can_fail_together() const;
    [[nodiscard]] bool has_recoveries() const { return !recoveries_.empty(); }
    [[nodiscard]] bool has_new_output() const { return !new_output_.empty(); }
    [[nodiscard]] bool is_turn_of_first_start() const;

    /// The undisturbed schedule with another seed, and often with varying latencies.
    [[nodiscard]] schedule draw_world();
    /// One fault of a kind that has this shape.
    [[nodiscard]] schedule draw_one(fault_shape);
    [[nodiscard]] schedule draw_any();
    /// A power loss during a sync, which keeps a part of the last write.
    [[nodiscard]] schedule draw_torn_write();
    /// A power loss of as many nodes as the plan allows, just after the last reply to one step. The
    /// later steps are left out.
    [[nodiscard]] schedule draw_loss_after_reply();
    /// A power loss during a sync of the class that has had the fewest, which tears all its writes.
    [[nodiscard]] schedule draw_at_each_sync();
    /// One fault, with the rest of the workload during it or around its end.
    [[nodiscard]] schedule draw_work_in_fault();
    /// A fault of a kind that has no placement_rule, or in a form that its rule does not draw.
    [[nodiscard]] schedule draw_other_kind();
    /// The same fault of several nodes at once.
    [[nodiscard]] schedule draw_together();
    /// Several faults, one after the other.
    [[nodiscard]] schedule draw_series();
    /// An earlier trial, and a fault while a node recovers: of that node or of a peer.
    [[nodiscard]] schedule draw_in_recovery();
    /// An earlier trial, and a fault just after a line that no program had printed before, or
    /// after progress towards an assertion.
    [[nodiscard]] schedule draw_after_new_output();
    /// A fault before the first request of a client.
    [[nodiscard]] schedule draw_in_first_start();

    /// Adds the kinds that the plan allows but that were not drawn, and the times without faults,
    /// to explore_outcome::left_out.
    void name_gaps(explore_outcome&) const;

   private:
    using rule_list = std::vector<const placement_rule*>;
    /// The moments that a fault may have.
    struct moment_filter {
        duration begin{0};
        duration end{0};
        node_id only{};
        node_id except{};
    };
    struct trial_with_news {
        measured_trial trial;
        std::vector<duration> times;  ///< of its new lines
    };

    void learn_kinds(const measured_trial&);
    /// Whether the assertion is true for the first time, or closer to its goal than ever.
    [[nodiscard]] bool is_progress(const assertion_status&);
    /// The usable rules in which the field has this value.
    template <typename Field>
    [[nodiscard]] rule_list rules_with(Field fault_placement::*, Field value) const;
    [[nodiscard]] bool is_usable(fault_kind) const;
    /// The latest time for the first fault of a trial.
    [[nodiscard]] duration last_moment_of(const measured_trial&) const;
    /// How many power losses each class of sync may have had by now.
    [[nodiscard]] std::uint64_t turns_per_sync_class() const;
    /// Returns null if there is none, or if it is not the time for it.
    [[nodiscard]] const measured_trial* world_with_untorn_syncs() const;
    [[nodiscard]] const measured_trial& draw_origin();
    [[nodiscard]] const moment* draw_moment(const placement_rule&, const measured_trial&,
                                            const moment_filter&, const timed_faults&);
    /// Returns false if no rule has a moment.
    bool add_fault(const rule_list&, const measured_trial&, const moment_filter&, timed_faults&);
    [[nodiscard]] schedule with_one_fault(const rule_list&, const measured_trial&,
                                          const moment_filter&);
    /// That node, and then the others that the plan covers in a random order.
    [[nodiscard]] std::vector<node_id> draw_victims(node_id first);
    [[nodiscard]] schedule finish(const timed_faults&);

    const application& application_;
    const schedule& base_;
    bool draws_workloads_;
    duration given_time_;  // of a workload that the user has written
    fault_plan plan_;
    std::vector<node_id> nodes_;
    random_source random_;
    fault_placer placer_;
    sync_classes syncs_{plan_};

    std::deque<measured_trial> worlds_;  // the first, and the latest
    std::deque<measured_trial> recoveries_;
    std::deque<trial_with_news> new_output_;
    std::set<std::uint32_t> wordings_;
    std::set<std::string> true_assertions_;
    std::map<std::string, std::int64_t> best_scores_;
    rule_list usable_rules_;
    std::vector<fault_kind> other_kinds_;
    std::vector<fault_kind> packet_kinds_;  // allowed, but not worth drawing
    bool has_syncs_ = false;
    /// How often each kind was placed in each series of moments, and at each site.
    std::map<std::pair<fault_kind, std::uint64_t>, std::uint32_t> uses_;
    std::uint64_t turns_ = 0;  // of any shape
    std::uint64_t draws_ = 0;
    std::uint64_t losses_after_replies_ = 0;
    std::uint64_t draws_at_last_world_ = 0;
};

}  // namespace partita::detail
