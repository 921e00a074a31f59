// A trial of actors takes microseconds, so a shrink can try hundreds of candidates per step. Their
// sites are named messages, which an edit only renumbers.

#include <array>
#include <memory>
#include <utility>

#include <partita/trials/drawn_arguments.hpp>

#include "candidates.hpp"
#include "command_shrinking.hpp"
#include "reductions.hpp"

namespace partita::detail {
namespace {

class actor_reductions final : public reductions {
   public:
    reduction_function weakenings(const application& app,
                                  std::optional<fault_plan> plan) const override {
        return [&app, plan = std::move(plan),
                space = std::make_shared<workspace>()](const schedule& failing) {
            const outcome report = run(app, failing, {.detail = trace_detail::events}, *space);
            std::vector<schedule> candidates = with_weaker_faults(failing, report.trace);
            add_faults_at_events(failing, report.sites, candidates);
            add_waits_for_events(failing, report.sites, candidates);
            add_without_commands(failing, candidates);
            add_final_waits(failing, candidates);
            keep_within(plan, failing, candidates);
            return candidates;
        };
    }

    shrink_options shrink_options_for(const application& app, const schedule&,
                                      const trial_report& report,
                                      const parameter_names& fixed) const override {
        constexpr std::uint64_t work = 200'000'000;  // about half a minute
        return {.last_resort =
                    [fixed](const schedule& it) { return reductions_in_other_worlds(it, fixed); },
                .work_max = shrink_work_for(report, work),
                .keeps_arguments =
                    [&app](const command& it) {
                        const command_definition* const definition = app.find_command(it.name);
                        return definition != nullptr && has_own_generator(*definition);
                    }};
    }

    std::span<const shrink_pass> passes() const override {
        static constexpr std::array<shrink_pass, 3> table{remove_and_weaken, shrink_draws,
                                                          tidy_commands};
        return table;
    }

    nearby_scope scope_near(const application&, const schedule&) const override {
        constexpr work_allowance neighbours{
            .trials_min = 8, .trials_max = 400, .work_max = 2'000'000};
        return {.neighbours = neighbours, .repairs_max = replay_options{}.trials_max};
    }

    bool redraw_faults(const application&, replay_outcome&, const violation&, runner&,
                       work_budget&) const override {
        return true;
    }

    std::optional<duration> idle_time_of(const application&, const command&) const override {
        return std::nullopt;
    }
};

}  // namespace

const reductions& reductions_of_actors() {
    static const actor_reductions instance;
    return instance;
}

}  // namespace partita::detail
