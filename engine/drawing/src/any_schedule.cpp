// The search's generator of schedules, for rc::check. RapidCheck repeats a case from its seed and
// size alone, so this generator learns nothing once it is made.

#include <partita/rapidcheck.hpp>

#include <algorithm>
#include <stdexcept>

#include <partita/trials/drawn_arguments.hpp>
#include <partita/trials/run.hpp>
#include <partita/trials/system_kind.hpp>

#include "actors/actor_sites.hpp"
#include "search/dense_trial.hpp"
#include "search/site_noise.hpp"

namespace partita {
namespace detail {
namespace {

class schedule_source : public std::enable_shared_from_this<schedule_source> {
   public:
    schedule_source(const application& app, const schedule_options& options)
        : app_(app),
          plan_(options.plan.value_or(system_of(app).faults->usual_plan(app))),
          first_(undisturbed(app, options.parameters)) {
        constexpr std::uint64_t learning_trials = 12;  // some sites appear only after a fault
        space_.noise = &noise_;
        overlap_.keep_to_declared();
        local_runner trials(app_);
        actor_sites sites;
        for (std::uint64_t index = 0; index <= learning_trials; ++index) {
            const trial_draft draft = index == 0
                                          ? trial_draft(space_, space_.user_lines.background())
                                          : draw(rc::Random(index), rc::kNominalSize);
            const schedule input = index == 0 ? first_ : draft.to_schedule();
            const trial_report report = trials.run_one({&input, {}, wanted::tally});
            const known_trial trial{draft, measure_trial(app_, input, report, space_.nodes, sites)};
            if (index == 0) space_.measure(trial.measured);
            if (index == 0 || report.verdict != verdict::inconclusive) noise_.learn(trial);
        }
        shrinking_ = usual_shrink_options(app_, first_, {}, plan_);
    }

    [[nodiscard]] rc::Shrinkable<schedule> tree_at(const rc::Random& random, int size) const {
        return tree_of(with_expected_values(app_, draw(random, size).to_schedule()), 0);
    }

   private:
    [[nodiscard]] trial_draft draw(const rc::Random& random, int size) const {
        const auto drafts = rc::gen::exec([&] {
            const std::int64_t most =
                2 * static_cast<std::int64_t>(space_.commands_max) * size / rc::kNominalSize;
            return draw_dense_trial(space_, worlds_, overlap_, {.count = *gen::between(1, most)},
                                    {.has_noise = !*gen::seldom()});
        });
        return drafts(random, rc::kNominalSize).value();
    }

    [[nodiscard]] rc::Shrinkable<schedule> tree_of(const schedule& input, std::size_t depth) const {
        constexpr std::size_t depth_max = 2'000;  // a weaker fault may have larger numbers
        if (depth == depth_max) return rc::shrinkable::just(input);
        return rc::shrinkable::shrink(
            rc::fn::constant(input), [self = shared_from_this(), depth](const schedule& value) {
                return rc::seq::map(self->shrinks_of(value), [self, depth](const schedule& it) {
                    return self->tree_of(it, depth + 1);
                });
            });
    }

    /// The result is lazy, and must not outlive this.
    [[nodiscard]] rc::Seq<schedule> shrinks_of(const schedule& input) const {
        const auto take_step = [input](const std::function<schedule(const schedule&)>& it) {
            return it(input);
        };
        auto all = rc::seq::concat(
            rc::seq::map(rc::seq::fromContainer(shrink_steps(input, shrinking_)), take_step),
            rc::seq::mapcat(rc::seq::just(input), [this](const schedule& it) {
                return rc::seq::fromContainer(simpler(it));
            }));
        auto valid = rc::seq::filter(std::move(all), [this](const schedule& it) {
            return check_schedule(app_, it).has_value();
        });
        return rc::seq::map(std::move(valid),
                            [this](const schedule& it) { return with_expected_values(app_, it); });
    }

    /// With weaker faults, a plainer world, or a smaller value from a generator of the user.
    [[nodiscard]] std::vector<schedule> simpler(const schedule& input) const {
        const auto lines_in = [](const schedule& it) {
            return it.steps.size() + it.deviations.size();
        };
        std::vector<schedule> all = shrinking_.weaken(input);
        std::erase_if(all, [&](const schedule& it) { return lines_in(it) > lines_in(input); });
        for (const char* const name : {"latency", "seed"}) {
            if (input.application.parameters.contains(name) &&
                !first_.application.parameters.contains(name))
                all.emplace_back(input).application.parameters.erase(name);
        }
        for (std::size_t line = 0; line < input.steps.size(); ++line) {
            if (!draw_in(app_, input.steps[line])) continue;
            for (std::size_t index = 0; index < shrink_width_max; ++index) {
                const schedule open = with_shrunk_draw(app_, input, {line, index});
                schedule smaller = with_expected_values(app_, open);
                // The first shrink of a list is the empty one, which has no words either.
                const bool has_words = smaller.steps[line] != open.steps[line];
                if (!has_words && index != 0) break;
                if (has_words) all.push_back(std::move(smaller));
            }
        }
        return all;
    }

    application app_;
    fault_plan plan_;
    schedule first_;
    explore_options options_;
    search_space space_{{.app = app_,
                         .reference = first_.application,
                         .plan = plan_,
                         .options = options_,
                         .undisturbed = first_}};
    site_noise noise_{space_};
    search_worlds worlds_{space_};
    command_overlap overlap_{space_};
    shrink_options shrinking_;
};

}  // namespace
}  // namespace detail

rc::Gen<schedule> any_schedule(const application& app, const schedule_options& options) {
    if (const auto status = check_schedule(app, undisturbed(app, options.parameters)); !status)
        throw std::invalid_argument(status.error().message);
    const auto source = std::make_shared<const detail::schedule_source>(app, options);
    return [source](const rc::Random& random, int size) { return source->tree_at(random, size); };
}

void assert_holds(const application& app, const schedule& input) {
    const outcome result = run(app, input, {.detail = trace_detail::notes, .record_sites = false});
    if (!result.violation) return;
    const violation& problem = *result.violation;
    std::string commands;
    for (const operation& each : result.history)
        commands += to_text(each.command) + " : " + each.shown + "\n";
    throw rc::detail::CaseResult(rc::detail::CaseResult::Type::Failure,
                                 commands + std::string(to_text(result.verdict)) + ": " +
                                     problem.property + ": " + problem.kind +
                                     "\nbecause: " + problem.explanation);
}

}  // namespace partita
