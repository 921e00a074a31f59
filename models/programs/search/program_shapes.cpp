// The shapes for programs, and the choice between them and those for actors.

#include <algorithm>
#include <array>
#include <deque>
#include <iterator>
#include <utility>

#include <partita/text/assert.hpp>
#include <partita/trials/programs.hpp>
#include <partita/trials/supervision.hpp>

#include "actors/actor_shapes.hpp"
#include "given_lines.hpp"
#include "program_generator.hpp"
#include "search_odds.hpp"
#include "shapes.hpp"
#include "stalls/loopback_faults.hpp"
#include "stalls/stall_generator.hpp"

namespace partita::detail {
namespace {

/// What the shapes draw from.
struct program_generators {
    const schedule& undisturbed;
    bool judges_first_start = false;
    /// Null unless the clients are programs, which need no commands.
    std::optional<program_generator> faults{};
    std::optional<stall_generator> stalls{};  ///< null unless the plan allows them
};

/// One way to draw a schedule.
struct program_shape {
    std::string_view name;
    std::uint32_t (*weigh)(const program_generators&);  ///< 0 if it does not apply
    program_draft (*draw)(program_generators&);
};

using programs = program_generator;

// ---- the weight of a shape ----

bool can_place_any(const program_generators& all) {
    return all.faults && all.faults->can_place_any();
}

template <std::uint32_t weight, bool (programs::*condition)() const = &programs::can_place_any>
std::uint32_t weight_if(const program_generators& all) {
    return all.faults && (*all.faults.*condition)() ? weight : 0;
}

std::uint32_t weigh_one_point(const program_generators& all) {
    if (!can_place_any(all)) return 0;
    return all.faults->has_failed() ? program_odds.one_point_after_find : program_odds.one_point;
}

std::uint32_t weigh_recovery(const program_generators& all) {
    if (!all.faults || !all.faults->has_recoveries()) return 0;
    return all.faults->has_new_recoveries() ? program_odds.new_recovery : program_odds.recovery;
}

std::uint32_t weigh_first_start(const program_generators& all) {
    if (!all.faults || !all.faults->is_turn_of_first_start()) return 0;
    return all.judges_first_start ? program_odds.judged_first_start : program_odds.first_start;
}

std::uint32_t weigh_each_sync(const program_generators& all) {
    if (!all.faults || !all.faults->has_untorn_syncs()) return 0;
    if (all.faults->draws_workloads()) return program_odds.each_sync_of_store;
    return all.faults->has_one_node() ? program_odds.each_sync_of_one_node : program_odds.each_sync;
}

std::uint32_t weigh_idle_resets(const program_generators& all) {
    if (!all.faults || !all.faults->has_idle_connections()) return 0;
    return all.faults->has_one_node() ? program_odds.idle_reset_of_one_node
                                      : program_odds.idle_reset;
}

std::uint32_t weigh_work_in_fault(const program_generators& all) {
    return can_place_any(all) && all.faults->draws_workloads() ? program_odds.work_in_fault : 0;
}

std::uint32_t weigh_stalls(const program_generators& all) {
    return all.stalls && all.stalls->has_places() ? program_odds.stalls : 0;
}

// ---- how it is drawn ----

template <program_draft (programs::*draw)()>
program_draft of_programs(program_generators& all) {
    return (*all.faults.*draw)();
}

/// Where other faults act too, trials share much, but only within a world.
program_draft draw_stalls(program_generators& all) {
    program_draft draft{all.undisturbed};
    all.stalls->add_stalls(draft.schedule, can_place_any(all));
    return draft;
}

// clang-format off
constexpr std::array shapes_of_programs{
    // The first fault is at a point of the inventory.
    program_shape{"one point", weigh_one_point, of_programs<&programs::draw_one_point>},
    program_shape{"several points", weight_if<program_odds.several_points>,
                  of_programs<&programs::draw_several_points>},
    program_shape{"filled", weight_if<program_odds.filled>, of_programs<&programs::draw_filled>},
    program_shape{"repeated", weight_if<program_odds.repeated>,
                  of_programs<&programs::draw_repeated>},
    program_shape{"each sync", weigh_each_sync, of_programs<&programs::draw_at_each_sync>},
    program_shape{"idle reset", weigh_idle_resets, of_programs<&programs::draw_idle_reset>},
    program_shape{"recovery", weigh_recovery, of_programs<&programs::draw_in_recovery>},
    program_shape{"first start", weigh_first_start, of_programs<&programs::draw_in_first_start>},
    program_shape{"work in a fault", weigh_work_in_fault,
                  of_programs<&programs::draw_work_in_fault>},
    // Other faults.
    program_shape{"slow disks",
                  weight_if<program_odds.slow_disks, &programs::is_turn_of_slow_disks>,
                  of_programs<&programs::draw_slow_disks>},
    program_shape{"stuck disk",
                  weight_if<program_odds.stuck_disk, &programs::is_turn_of_stuck_disk>,
                  of_programs<&programs::draw_stuck_disk>},
    program_shape{"together", weight_if<program_odds.together, &programs::can_fail_together>,
                  of_programs<&programs::draw_together>},
    program_shape{"for operations",
                  weight_if<program_odds.for_operations, &programs::can_count_operations>,
                  of_programs<&programs::draw_for_operations>},
    program_shape{"new output", weight_if<program_odds.new_output, &programs::has_new_output>,
                  of_programs<&programs::draw_after_new_output>},
    program_shape{"after a reply",
                  weight_if<program_odds.after_reply, &programs::is_turn_of_durability>,
                  of_programs<&programs::draw_loss_after_reply>},
    program_shape{"other kinds", weight_if<program_odds.other_kinds, &programs::has_other_kinds>,
                  of_programs<&programs::draw_other_kind>},
    // Threads.
    program_shape{"stalls", weigh_stalls, draw_stalls}};
// clang-format on

/// Nothing if the workload consists of commands, which the shapes of actors draw or keep.
std::optional<given_lines> given_lines_of(const search_setting& search) {
    if (!has_own_clients(search.app)) return std::nullopt;
    return given_lines(search.app, search.undisturbed,
                       !search.options.base || search.options.has_usual_workload);
}

/// The shapes of actors come first. They apply only if the workload consists of commands.
class program_shapes final : public shape_table {
   public:
    explicit program_shapes(const search_setting& search)
        : commands_(search),
          command_shapes_(commands_.names().size()),
          user_lines_(given_lines_of(search)),
          generators_{user_lines_ ? user_lines_->background() : search.undisturbed,
                      search.options.judges_first_start},
          varies_setup_sync_(
              search.app.prologue &&
              std::ranges::count(search.app.parameters, setup_sync_parameter, &parameter::name) !=
                  0 &&
              !search.reference.parameters.contains(std::string(setup_sync_parameter))),
          has_disk_exits_(std::ranges::count(search.app.parameters, disk_exits_parameter,
                                             &parameter::name) != 0),
          starts_clients_(search.app.draw_workload != nullptr),
          allows_stalls_(search.plan.allows(fault_kind::stall)),
          loopback_kinds_(loopback_kinds_of(search.plan)) {
        const std::uint64_t seed = search.options.seed;
        if (user_lines_) generators_.faults.emplace(search.app, *user_lines_, search.plan, seed);
        if (stall_generator::applies_to(search.plan))
            generators_.stalls.emplace(search.app, generators_.undisturbed, search.plan, seed);
    }

    std::vector<std::string_view> names() const override {
        std::vector<std::string_view> all = commands_.names();
        for (const program_shape& each : shapes_of_programs) all.push_back(each.name);
        return all;
    }

    /// A survey costs as much as many trials, so where other faults can act, it has a bounded
    /// share.
    std::optional<schedule> next_survey(const shape_counts& drawn,
                                        const shape_counts& surveys) override {
        constexpr std::uint64_t work_per_survey_work = 8;
        if (!generators_.stalls) return std::nullopt;
        const bool has_rivals = generators_.faults ? generators_.faults->can_place_any()
                                                   : commands_.generator().has_base_faults();
        if (has_rivals && (drawn.trials < program_odds.surveys_after ||
                           drawn.work < work_per_survey_work * surveys.work))
            return std::nullopt;
        std::optional<schedule> survey = generators_.stalls->next_survey();
        if (!survey) return std::nullopt;
        return completed({std::move(*survey)});
    }

    void weigh(std::vector<std::uint32_t>& weights) override {
        if (auto world = generators_.faults ? generators_.faults->next_world() : std::nullopt)
            due_worlds_.push_back(std::move(*world));
        if (!due_worlds_.empty())
            return weights.assign(command_shapes_ + shapes_of_programs.size(), 0);
        commands_.weigh(weights);
        if (generators_.faults) std::ranges::fill(weights, 0);
        for (const program_shape& each : shapes_of_programs)
            weights.push_back(each.weigh(generators_));
    }

    schedule draw(std::optional<std::size_t> shape) override {
        if (shape && *shape >= command_shapes_)
            return completed(shapes_of_programs.at(*shape - command_shapes_).draw(generators_));
        if (!due_worlds_.empty()) {
            program_draft world = std::move(due_worlds_.front());
            due_worlds_.pop_front();
            return completed(std::move(world));
        }
        if (generators_.faults) return completed(generators_.faults->draw_other_seed());
        return completed({commands_.draw(shape)});
    }

    trial_worth learn(const drawn_trial& trial, const trial_report& report) override {
        has_surveyed_ = has_surveyed_ || is_survey(trial.contents);
        if (generators_.stalls) generators_.stalls->learn(trial.schedule, report);
        if (!generators_.faults) return commands_.learn(trial, report);
        const program_draft draft = take_draft_of(trial);
        bool is_fresh = generators_.faults->learn(draft, trial.schedule, report);
        // Without an inventory, as with stalls alone, the order of events is all that can be new.
        if (!can_place_any(generators_)) is_fresh = commands_.generator().learn_behaviours(report);
        // The application has not asked for that long a trial.
        const bool is_too_long =
            draft.purpose == world_purpose::idle_time && report.verdict == verdict::inconclusive;
        return {.is_fresh = is_fresh,
                .discarded_by = is_too_long ? std::optional(excuse::drawn_wait) : std::nullopt,
                .disturbs_first_start = draft.disturbs_first_start};
    }

    void report(explore_outcome& outcome) const override {
        commands_.report(outcome);
        outcome.draws_commands = !user_lines_;
        outcome.starts_clients = starts_clients_;
        outcome.draws_lengths = generators_.faults.has_value();
        if (!generators_.stalls || !generators_.stalls->has_loopback())
            std::ranges::copy(loopback_kinds_, std::back_inserter(outcome.left_out_kinds));
        if (allows_stalls_ && has_surveyed_) {
            outcome.stalls = generators_.stalls->coverage();
            if (weigh_stalls(generators_) != 0 && can_place_any(generators_))
                outcome.left_out.emplace_back("stalls in a trial with other drawn faults");
        } else if (allows_stalls_) {
            outcome.left_out.emplace_back("stalls, which begin after the first trials");
            outcome.left_out_kinds.push_back(fault_kind::stall);
        }
        if (generators_.faults) generators_.faults->report(outcome);
    }

   private:
    /// Adds the given lines, and remembers the draft until its trial has run.
    [[nodiscard]] schedule completed(program_draft draft) {
        if (has_disk_exits_ && injects_disk_errors(draft.schedule))
            draft.schedule.application.parameters.emplace(disk_exits_parameter, "restart");
        // Unsynced first files show bugs of their own, but these can hide all later ones.
        if (varies_setup_sync_ && injects_power_loss(draft.schedule) &&
            ++power_losses_ % program_odds.power_losses_per_unsynced_setup == 0)
            draft.schedule.application.parameters.emplace(setup_sync_parameter, "off");
        if (!user_lines_) return std::move(draft.schedule);
        schedule lines = user_lines_->added_to(draft.schedule);
        running_.push_back(std::move(draft));
        return lines;
    }

    /// Reports come in the order of the draws, but a failure abandons the trials that follow it.
    [[nodiscard]] program_draft take_draft_of(const drawn_trial& trial) {
        if (trial.number <= ended_) return {generators_.undisturbed};
        for (;; running_.pop_front()) {
            PARTITA_ASSERT(!running_.empty());
            if (++ended_ == trial.number) break;
            generators_.faults->forget(running_.front());
            if (running_.front().purpose) due_worlds_.push_back(std::move(running_.front()));
        }
        program_draft draft = std::move(running_.front());
        running_.pop_front();
        return draft;
    }

    actor_shapes commands_;
    std::size_t command_shapes_;
    std::optional<given_lines> user_lines_;
    program_generators generators_;
    bool varies_setup_sync_;
    std::uint64_t power_losses_ = 0;  // drawn trials that have one
    bool has_disk_exits_;             // as a parameter
    bool starts_clients_;
    bool allows_stalls_;
    std::vector<fault_kind> loopback_kinds_;
    std::deque<program_draft> due_worlds_;
    std::deque<program_draft> running_;
    std::uint64_t ended_ = 0;  // the drawn_trial::number before that of the first in running_
    bool has_surveyed_ = false;
};

}  // namespace

std::unique_ptr<shape_table> shapes_of(const search_setting& search) {
    if (search.app.runs_programs) return std::make_unique<program_shapes>(search);
    return std::make_unique<actor_shapes>(search);
}

}  // namespace partita::detail
