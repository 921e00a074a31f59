// The shapes for programs, and the choice between them and those for actors.

#include <algorithm>
#include <array>
#include <deque>
#include <iterator>
#include <utility>

#include <partita/faults/kind.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/trials/programs.hpp>
#include <partita/trials/supervision.hpp>
#include <partita/trials/violation_kinds.hpp>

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
    random_source random;
    /// Null unless the clients are programs, which need no commands.
    std::optional<program_generator> faults{};
    std::optional<stall_generator> stalls{};  ///< null unless the plan allows them
};

/// One way to draw a schedule.
struct program_shape {
    std::string_view name;
    std::uint32_t (*weigh)(const program_generators&);  ///< 0 if it does not apply
    program_draft (*draw)(program_generators&);
    bool has_spares = false;  ///< its trials build on no particular report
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
    constexpr std::uint64_t halvings_max = 16;
    if (!all.faults || !all.faults->is_turn_of_first_start()) return 0;
    if (all.judges_first_start) return program_odds.judged_first_start;
    const std::uint64_t halvings = std::min<std::uint64_t>(
        all.faults->first_start_draws() / program_odds.first_starts_per_halving, halvings_max);
    return std::max(program_odds.new_first_start >> halvings, program_odds.first_start);
}

std::uint32_t weigh_each_sync(const program_generators& all) {
    if (!all.faults || !all.faults->has_untorn_syncs()) return 0;
    if (all.faults->is_replicated()) return cluster_odds.each_sync;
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

std::uint32_t weigh_stalls_in_fault(const program_generators& all) {
    if (!can_place_any(all) || !all.stalls) return 0;
    const fault_places& places = all.stalls->places_in_faults();
    if (places.has_new_code()) return program_odds.new_stalls_in_fault;
    return all.stalls->has_places() || !places.empty() ? program_odds.stalls_in_fault : 0;
}

template <std::uint32_t (programs::*weight)() const>
std::uint32_t weight_by(const program_generators& all) {
    return all.faults ? (*all.faults.*weight)() : 0;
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

/// Code that only a fault reaches is seldom tested, so it comes first. The other trials let a stall
/// meet faults that no survey has had.
program_draft draw_stalls_in_fault(program_generators& all) {
    const bool has_surveys = !all.stalls->places_in_faults().empty();
    if (has_surveys && (!all.stalls->has_places() || program_odds.surveyed_fault(all.random)))
        return {.schedule = all.stalls->draw_in_fault(), .keeps_setup = true};
    const bool is_other_kind = all.faults->has_other_kinds() && all.random.chance(1, 4);
    program_draft draft = is_other_kind ? all.faults->draw_other_kind() : all.faults->draw_filled();
    for (program_draft::aim& each : draft.aims) each.is_exact = false;  // stalls move the sites
    all.stalls->add_stalls(draft.schedule, true);
    return draft;
}

// clang-format off
constexpr std::array shapes_of_programs{
    // The first fault is at a point of the inventory.
    program_shape{"one point", weigh_one_point, of_programs<&programs::draw_one_point>},
    program_shape{"several points", weight_if<program_odds.several_points>,
                  of_programs<&programs::draw_several_points>, true},
    program_shape{"filled", weight_if<program_odds.filled>, of_programs<&programs::draw_filled>,
                  true},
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
    program_shape{"after a reply",
                  weight_if<program_odds.after_reply, &programs::is_turn_of_durability>,
                  of_programs<&programs::draw_loss_after_reply>},
    program_shape{"outage", weight_by<&programs::weight_of_outages>,
                  of_programs<&programs::draw_outage>},
    program_shape{"other kinds", weight_if<program_odds.other_kinds, &programs::has_other_kinds>,
                  of_programs<&programs::draw_other_kind>},
    // Clusters.
    program_shape{"rounds", weight_by<&programs::weight_of_rounds>,
                  of_programs<&programs::draw_rounds>},
    program_shape{"full stop", weight_by<&programs::weight_of_full_stops>,
                  of_programs<&programs::draw_full_stop>},
    program_shape{"long fault", weight_by<&programs::weight_of_long_faults>,
                  of_programs<&programs::draw_long_fault>},
    program_shape{"operations", weight_by<&programs::weight_of_operations>,
                  of_programs<&programs::draw_operations>},
    // A search that gets deeper.
    program_shape{"extended", weight_by<&programs::weight_of_extensions>,
                  of_programs<&programs::draw_extension>},
    program_shape{"grown", weight_if<program_odds.grown, &programs::is_turn_of_growth>,
                  of_programs<&programs::draw_grown>},
    program_shape{"recalled", weight_by<&programs::weight_of_recalled>,
                  of_programs<&programs::draw_recalled>},
    // Threads.
    program_shape{"stalls", weigh_stalls, draw_stalls},
    program_shape{"stalls in a fault", weigh_stalls_in_fault, draw_stalls_in_fault},
    // Existing tests.
    program_shape{"each call", weight_by<&programs::weight_of_calls>,
                  of_programs<&programs::draw_at_call>},
    program_shape{"pairs of calls", weight_by<&programs::weight_of_call_pairs>,
                  of_programs<&programs::draw_at_pair>}};
// clang-format on

/// Nothing if the workload consists of commands, which the shapes of actors draw or keep.
std::optional<given_lines> given_lines_of(const search_setting& search) {
    if (!has_own_clients(search.app)) return std::nullopt;
    return given_lines(search.app, search.undisturbed,
                       !search.options.base || search.options.has_usual_workload);
}

/// A search that continues others must not repeat their trials.
std::uint64_t seed_of(const explore_options& options) {
    const std::uint64_t earlier = options.memory ? options.memory->trials : 0;
    return earlier == 0 ? options.seed : mix_bits(options.seed) ^ earlier;
}

/// Other trials build on a draft without its examination, but a later search must repeat a failure.
void note_examination(program_draft& draft, const drawn_trial& trial, const trial_report& report) {
    if (trial.is_altered) {
        draft.stands_alone = true;
        for (program_draft::aim& each : draft.aims) {
            auto* const line = std::get_if<deviation>(&each.line);
            for (const deviation& other : trial.schedule.deviations) {
                if (line != nullptr && other.site == line->site && other.action == line->action)
                    *line = other;
            }
        }
        draft.schedule = trial.schedule;
    } else if (report.verdict == verdict::violated) {
        const std::vector<step>& steps = trial.schedule.steps;
        draft.schedule.steps.insert(draft.schedule.steps.end(), steps.end() - trial.added_steps,
                                    steps.end());
    }
}

/// The shapes of actors come first. They apply only if the workload consists of commands.
class program_shapes final : public shape_table, private spare_trials {
   public:
    explicit program_shapes(const search_setting& search)
        : commands_(search),
          command_shapes_(commands_.names().size()),
          user_lines_(given_lines_of(search)),
          generators_{user_lines_ ? user_lines_->background() : search.undisturbed,
                      search.options.judges_first_start,
                      random_source(mix_bits(seed_of(search.options) ^ name_hash("meetings")))},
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
        const std::uint64_t seed = seed_of(search.options);
        if (user_lines_) {
            generators_.faults.emplace(search.app, *user_lines_, search.plan, seed);
            generators_.faults->configure(search.options);
            // A search that continues others knows more than its first trial shows.
            if (seed == search.options.seed && search.options.part.count == 1)
                spare_source_.emplace(search.app, *user_lines_, search.plan, mix_bits(~seed));
        }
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
    std::optional<drawn_trial> next_survey(const shape_counts& drawn,
                                           const shape_counts& surveys) override {
        constexpr std::uint64_t work_per_survey_work = 8;
        if (!generators_.stalls) return std::nullopt;
        const bool has_rivals = generators_.faults ? generators_.faults->can_place_any()
                                                   : commands_.generator().has_base_faults();
        if (has_rivals && (drawn.trials < program_odds.surveys_after ||
                           drawn.work < work_per_survey_work * surveys.work))
            return std::nullopt;
        // The two sorts take turns, so that a short search has both.
        std::optional<program_draft> draft;
        if (is_turn_of_fault_survey_) draft = next_fault_survey();
        if (!draft) {
            if (std::optional<schedule> survey = generators_.stalls->next_survey())
                draft = {std::move(*survey)};
        }
        if (!draft) draft = next_fault_survey();
        if (!draft) return std::nullopt;
        is_turn_of_fault_survey_ = !draft->surveys_fault;
        return completed(std::move(*draft), power_losses_);
    }

    void weigh(std::vector<std::uint32_t>& weights) override {
        if (generators_.faults) due_world_ = generators_.faults->next_world();
        if (due_world_) return weights.assign(command_shapes_ + shapes_of_programs.size(), 0);
        commands_.weigh(weights);
        if (generators_.faults) std::ranges::fill(weights, 0);
        for (const program_shape& each : shapes_of_programs)
            weights.push_back(each.weigh(generators_));
    }

    drawn_trial draw(std::optional<std::size_t> shape) override {
        if (shape && *shape >= command_shapes_) {
            const program_shape& row = shapes_of_programs.at(*shape - command_shapes_);
            if (row.has_spares && !peek(1).empty() && program_odds.spare(generators_.random))
                return take_spare();
            return completed(row.draw(generators_), power_losses_);
        }
        if (due_world_) return completed(*std::exchange(due_world_, std::nullopt), power_losses_);
        if (generators_.stalls && generators_.stalls->is_of_test()) {
            program_draft draft{generators_.undisturbed};
            generators_.stalls->vary_world(draft.schedule, false);
            return completed(std::move(draft), power_losses_);
        }
        if (generators_.faults)
            return completed(generators_.faults->draw_other_seed(), power_losses_);
        return completed({commands_.draw(shape).schedule}, power_losses_);
    }

    trial_worth learn(const drawn_trial& trial, const trial_report& report) override {
        has_surveyed_ = has_surveyed_ || is_survey(trial.contents);
        const auto* const own_draft = std::any_cast<program_draft>(&trial.intent);
        program_draft draft =
            own_draft != nullptr ? *own_draft : program_draft{generators_.undisturbed};
        note_examination(draft, trial, report);
        if (draft.surveys_fault) {
            generators_.stalls->learn_in_fault(draft.schedule, report);
        } else if (generators_.stalls) {
            generators_.stalls->learn(trial.schedule, report);
        }
        if (!generators_.faults) return commands_.learn(trial, report);
        if (own_draft == nullptr && spare_source_)
            (void)spare_source_->learn(draft, trial.schedule, report);
        bool is_fresh = generators_.faults->learn(draft, trial.schedule, report);
        // Without an inventory, as with stalls alone, the order of events is all that can be new.
        if (!can_place_any(generators_)) is_fresh = commands_.generator().learn_behaviours(report);
        if (can_place_any(generators_)) spares = this;
        // The application has not asked for that long a trial.
        const bool is_too_long =
            report.verdict == verdict::inconclusive &&
            (draft.purpose == world_purpose::idle_time ||
             ((draft.growth > 1 || draft.has_long_fault) && is_at_bound(report.violation.value())));
        std::optional<excuse> discarded_by;
        if (is_too_long) discarded_by = excuse::drawn_wait;
        if (report.verdict == verdict::inconclusive && draft.runs_single_test())
            discarded_by = excuse::test_alone;
        return {.is_fresh = is_fresh,
                .discarded_by = discarded_by,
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
        } else if (allows_stalls_) {
            outcome.left_out.emplace_back("stalls, which begin after the first trials");
            outcome.left_out_kinds.push_back(fault_kind::stall);
        }
        if (generators_.faults) generators_.faults->report(outcome);
    }

   private:
    [[nodiscard]] std::optional<program_draft> next_fault_survey() {
        if (!can_place_any(generators_) || !generators_.stalls->is_fault_survey_due())
            return std::nullopt;
        return generators_.faults->take_trial_for_survey();
    }

    std::vector<const schedule*> peek(std::size_t count) override {
        while (spare_source_ && spare_source_->can_place_any() && spares_.size() < count &&
               drawn_spares_ < program_odds.spares) {
            program_draft draft = ++drawn_spares_ % 2 == 0 ? spare_source_->draw_several_points()
                                                           : spare_source_->draw_filled();
            spares_.push_back(completed(std::move(draft), spare_power_losses_));
        }
        std::vector<const schedule*> next;
        for (std::size_t index = 0; index < std::min(count, spares_.size()); ++index)
            next.push_back(&spares_[index].schedule);
        return next;
    }

    [[nodiscard]] drawn_trial take_spare() {
        drawn_trial next = std::move(spares_.front());
        spares_.pop_front();
        next.is_spare = true;
        generators_.faults->adopt(std::any_cast<const program_draft&>(next.intent));
        return next;
    }

    /// Adds the given lines. `power_losses` counts the drawn trials that have one.
    [[nodiscard]] drawn_trial completed(program_draft draft, std::uint64_t& power_losses) const {
        if (has_disk_exits_ && injects_disk_errors(draft.schedule))
            draft.schedule.application.parameters.emplace(disk_exits_parameter, "restart");
        // Unsynced first files show bugs of their own, but these can hide all later ones.
        if (varies_setup_sync_ && !draft.keeps_setup && injects_power_loss(draft.schedule) &&
            ++power_losses % program_odds.power_losses_per_unsynced_setup == 0)
            draft.schedule.application.parameters.emplace(setup_sync_parameter, "off");
        if (!user_lines_) return {std::move(draft.schedule)};
        drawn_trial trial{.schedule = user_lines_->added_to(draft.schedule), .cost = draft.cost};
        trial.intent = std::move(draft);
        return trial;
    }

    actor_shapes commands_;
    std::size_t command_shapes_;
    std::optional<given_lines> user_lines_;
    program_generators generators_;
    bool varies_setup_sync_;
    std::uint64_t power_losses_ = 0;
    bool has_disk_exits_;  // as a parameter
    bool starts_clients_;
    bool allows_stalls_;
    std::vector<fault_kind> loopback_kinds_;
    std::optional<program_draft> due_world_;
    // The spares have a generator of their own, so it does not matter when they are drawn.
    std::optional<program_generator> spare_source_;
    std::deque<drawn_trial> spares_;
    std::size_t drawn_spares_ = 0;
    std::uint64_t spare_power_losses_ = 0;
    bool has_surveyed_ = false;
    bool is_turn_of_fault_survey_ = false;
};

}  // namespace

std::unique_ptr<shape_table> shapes_of(const search_setting& search) {
    if (search.app.runs_programs) return std::make_unique<program_shapes>(search);
    return std::make_unique<actor_shapes>(search);
}

}  // namespace partita::detail

bool partita::can_continue_searches(const application& app) { return has_own_clients(app); }
