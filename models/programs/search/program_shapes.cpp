// The shapes for programs, and the choice between them and those for actors.

#include <algorithm>
#include <array>

#include <partita/trials/programs.hpp>

#include "actors/actor_shapes.hpp"
#include "given_lines.hpp"
#include "program_generator.hpp"
#include "shapes.hpp"
#include "stalls/stall_generator.hpp"

namespace partita::detail {
namespace {

/// What the shapes draw from.
struct program_generators {
    const schedule& undisturbed;
    /// Null unless the clients are programs, which need no commands.
    std::optional<program_generator> faults{};
    std::optional<stall_generator> stalls{};  ///< null unless the plan allows them
};

/// One way to draw a schedule.
struct program_shape {
    std::string_view name;
    std::uint32_t weight;
    bool (*applies)(const program_generators&);
    schedule (*draw)(program_generators&);
};

// ---- when a shape applies ----

template <bool (program_generator::*condition)() const>
bool for_programs(const program_generators& all) {
    return all.faults && (*all.faults.*condition)();
}

template <fault_shape shape>
bool can_place(const program_generators& all) {
    return all.faults && all.faults->can_place(shape);
}

bool can_stall(const program_generators& all) { return all.stalls && all.stalls->has_places(); }

// ---- how it is drawn ----

template <schedule (program_generator::*draw)()>
schedule of_programs(program_generators& all) {
    return (*all.faults.*draw)();
}

template <fault_shape shape>
schedule one_of(program_generators& all) {
    return all.faults->draw_one(shape);
}

/// Where other faults act too, trials share much, but only within a world.
schedule with_stalls(program_generators& all, schedule draft) {
    all.stalls->add_stalls(draft, for_programs<&program_generator::can_place_any>(all));
    return draft;
}

using programs = program_generator;
using enum fault_shape;

// clang-format off
constexpr std::array shapes_of_programs{
    // One fault of a program, at a moment of an undisturbed trial. The row of a kind of fault
    // names its shape.
    program_shape{"kill", 14, can_place<kill>, one_of<kill>},
    program_shape{"power loss", 12, can_place<power_loss>, one_of<power_loss>},
    program_shape{"torn write", 5, for_programs<&programs::can_tear_write>,
                  of_programs<&programs::draw_torn_write>},
    program_shape{"halt", 14, can_place<halt>, one_of<halt>},
    program_shape{"cut", 10, can_place<cut>, one_of<cut>},
    program_shape{"slow disk", 8, can_place<slow_disk>, one_of<slow_disk>},
    program_shape{"connection", 6, can_place<connection>, one_of<connection>},
    program_shape{"slow link", 3, can_place<slow_link>, one_of<slow_link>},
    program_shape{"clock jump", 3, can_place<clock_jump>, one_of<clock_jump>},
    program_shape{"other kinds", 6, for_programs<&programs::has_other_kinds>,
                  of_programs<&programs::draw_other_kind>},
    // Where the search draws the workload too. The first has few turns, and takes them at once.
    program_shape{"after a reply", 10'000, for_programs<&programs::is_turn_of_durability>,
                  of_programs<&programs::draw_loss_after_reply>},
    program_shape{"each sync", 100, for_programs<&programs::has_untorn_syncs>,
                  of_programs<&programs::draw_at_each_sync>},
    program_shape{"work in a fault", 8, for_programs<&programs::can_move_workload>,
                  of_programs<&programs::draw_work_in_fault>},
    // Several faults of programs.
    program_shape{"together", 6, for_programs<&programs::can_fail_together>,
                  of_programs<&programs::draw_together>},
    program_shape{"series", 8, for_programs<&programs::can_place_any>,
                  of_programs<&programs::draw_series>},
    program_shape{"recovery", 8, for_programs<&programs::has_recoveries>,
                  of_programs<&programs::draw_in_recovery>},
    program_shape{"new output", 6, for_programs<&programs::has_new_output>,
                  of_programs<&programs::draw_after_new_output>},
    program_shape{"first start", 4, for_programs<&programs::is_turn_of_first_start>,
                  of_programs<&programs::draw_in_first_start>},
    // Threads.
    program_shape{"stalls", 10, can_stall,
                  [](program_generators& all) { return with_stalls(all, all.undisturbed); }},
    program_shape{"stalls and a fault", 3,
                  [](const program_generators& all) {
                      return can_stall(all) && for_programs<&programs::can_place_any>(all);
                  },
                  [](program_generators& all) {
                      return with_stalls(all, all.faults->draw_any());
                  }}};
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
          generators_{user_lines_ ? user_lines_->background() : search.undisturbed},
          starts_clients_(search.app.draw_workload != nullptr) {
        const std::uint64_t seed = search.options.seed;
        if (user_lines_) generators_.faults.emplace(search.app, *user_lines_, search.plan, seed);
        if (search.plan.allows(fault_kind::stall))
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
        constexpr std::uint64_t trials_before = 16;
        constexpr std::uint64_t work_per_survey_work = 8;
        if (!generators_.stalls) return std::nullopt;
        const bool has_rivals = generators_.faults ? generators_.faults->can_place_any()
                                                   : commands_.generator().has_base_faults();
        if (has_rivals &&
            (drawn.trials < trials_before || drawn.work < work_per_survey_work * surveys.work))
            return std::nullopt;
        std::optional<schedule> survey = generators_.stalls->next_survey();
        if (!survey) return std::nullopt;
        return completed(std::move(*survey));
    }

    void weigh(std::vector<std::uint32_t>& weights) override {
        needs_world_ = generators_.faults && generators_.faults->needs_world();
        if (needs_world_) return weights.assign(command_shapes_ + shapes_of_programs.size(), 0);
        commands_.weigh(weights);
        if (generators_.faults) std::ranges::fill(weights, 0);
        for (const program_shape& each : shapes_of_programs)
            weights.push_back(each.applies(generators_) ? each.weight : 0);
    }

    schedule draw(std::optional<std::size_t> shape) override {
        if (shape && *shape >= command_shapes_)
            return completed(shapes_of_programs.at(*shape - command_shapes_).draw(generators_));
        if (needs_world_ || (generators_.faults && generators_.faults->draws_workloads()))
            return completed(generators_.faults->draw_world());
        return commands_.draw(shape);
    }

    trial_worth learn(const drawn_trial& trial, const trial_report& report) override {
        has_surveyed_ = has_surveyed_ || trial.contents == wanted::survey;
        if (generators_.stalls) generators_.stalls->learn(trial.schedule, report);
        if (!generators_.faults) return commands_.learn(trial, report);
        generators_.faults->learn(user_lines_->removed_from(trial.schedule), report);
        return {.is_fresh = commands_.generator().learn_behaviours(report)};
    }

    void report(explore_outcome& outcome) const override {
        commands_.report(outcome);
        outcome.draws_commands = !user_lines_;
        outcome.starts_clients = starts_clients_;
        outcome.draws_lengths = generators_.faults.has_value();
        if (generators_.stalls && has_surveyed_) {
            outcome.stalls = generators_.stalls->coverage();
        } else if (generators_.stalls) {
            outcome.left_out.emplace_back("stalls, which begin after the first trials");
            outcome.left_out_kinds.push_back(fault_kind::stall);
        }
        if (generators_.faults) generators_.faults->name_gaps(outcome);
    }

   private:
    [[nodiscard]] schedule completed(schedule draft) const {
        return user_lines_ ? user_lines_->added_to(std::move(draft)) : std::move(draft);
    }

    actor_shapes commands_;
    std::size_t command_shapes_;
    std::optional<given_lines> user_lines_;
    program_generators generators_;
    bool starts_clients_;
    bool needs_world_ = false;  // for the next draw
    bool has_surveyed_ = false;
};

}  // namespace

std::unique_ptr<shape_table> shapes_of(const search_setting& search) {
    if (search.app.runs_programs) return std::make_unique<program_shapes>(search);
    return std::make_unique<actor_shapes>(search);
}

}  // namespace partita::detail
