#include <partita/faults/kind.hpp>
#include <partita/trials/run.hpp>

#include <algorithm>
#include <optional>
#include <utility>

#include <partita/schedules/codec.hpp>
#include <partita/text/assert.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/sampling.hpp>
#include <partita/trials/shaken_heap.hpp>
#include <partita/trials/system_kind.hpp>

#include "driver.hpp"
#include "setup_identity.hpp"
#include "trial_run.hpp"

namespace partita {

namespace {

outcome run_with(const application& application, const schedule& schedule,
                 const run_options& options, workspace& space, detail::trial_query query) {
    const detail::defect_context context([&schedule] { return to_text(schedule); });
    const auto prepared = detail::prepare(application, schedule);
    if (!prepared) return detail::invalid_outcome(schedule, prepared.error());
    query.contents = options.record_sites ? wanted::sites : wanted::verdict;
    query.with_trace = true;
    return detail::run_trial(*prepared, {}, query, options, space);
}

}  // namespace

outcome run(const application& application, const schedule& schedule, const run_options& options,
            workspace& space) {
    return run_with(application, schedule, options, space, {});
}

outcome run(const application& application, const schedule& schedule, const run_options& options) {
    // A listener runs on the stack of the fiber that records an event, and may be a debugger.
    constexpr std::size_t listening_stack_bytes = 1 << 20;
    stack_pool::options stacks;
    if (options.listener != nullptr && detail::system_of(application).wording.is_debugged_remotely)
        stacks.stack_bytes = std::max(stacks.stack_bytes, listening_stack_bytes);
    workspace space(stacks);
    return run_with(application, schedule, options, space, {.uses_cache = false});
}

// ---- local_runner ----

struct local_runner::engine {
    const partita::application& application;
    fault_plan plan;
    std::vector<fault_step> custom;  ///< custom faults that may be injected
    std::vector<node_id> nodes;      ///< the cluster for which `actions` was computed
    std::vector<site_action> actions;
    std::vector<action_id> alternatives;
    vocabulary words;
    std::optional<schedule> base;
    result<detail::prepared_schedule> prepared;
    workspace space;
    std::optional<rehearsal> copies;
    detail::race_log races{};
    detail::undisturbed_cache measurements{};

    /// Computes the available actions for these nodes.
    void offer(const std::vector<node_id>& cluster) {
        if (nodes == cluster) return;
        nodes = cluster;
        actions =
            actions_of({plan, application.rewrites, nodes, custom, application.alternatives_max()});
        alternatives.clear();
        for (const site_action& each : actions)
            alternatives.push_back(words.add_action(std::string(each.form->verb), words_of(each)));
    }

    /// The base schedule with these decisions, unless only another process knows their labels.
    [[nodiscard]] std::string text_with(std::span<const decision> decisions) const {
        const auto has_label = [this](const decision& it) { return words.knows(it.site); };
        if (!std::ranges::all_of(decisions, has_label))
            return to_text(*base) + "# and further decisions of the search\n";
        schedule whole = *base;
        words.spell(decisions, whole.deviations);
        return to_text(whole);
    }

    // NOLINTBEGIN(cppcoreguidelines-slicing): a search needs only the report of an outcome
    trial_report run(std::span<const decision> decisions, detail::trial_query query,
                     observer* listener) {
        const detail::defect_context context([this, &decisions] { return text_with(decisions); });
        if (!prepared) {
            trial_report report = detail::invalid_outcome(*base, prepared.error());
            report.met.resize(report.met.size() + decisions.size());
            return report;
        }
        // With an overlay, a copy of a node would have a different view of its peers.
        if (plan.skips_commuting && !copies && !prepared->overlay) copies.emplace(prepared->nodes);
        query.words = &words;
        query.plan = &plan;
        query.alternatives = alternatives;
        query.copies = copies ? &*copies : nullptr;
        query.races = &races;
        query.undisturbed = &measurements;
        return detail::run_trial(*prepared, decisions, query,
                                 {.detail = trace_detail::notes, .listener = listener}, space);
    }
    // NOLINTEND(cppcoreguidelines-slicing)
};

local_runner::local_runner(const application& application, fault_plan plan)
    : engine_(new engine{application, std::move(plan), {}, {}, {}, {}, {}, {}, {}, {}, {}}) {
    if (engine_->plan.allows(fault_kind::custom))
        engine_->custom = detail::sample_custom_faults(application);
}

local_runner::~local_runner() = default;

void local_runner::prepare(const schedule& base) {
    if (engine_->base == base) return;
    engine_->base = base;
    engine_->copies.reset();
    engine_->prepared = detail::prepare(engine_->application, base);
    if (!engine_->prepared) return;
    engine_->offer(engine_->prepared->nodes);
    for (const site_action& each : engine_->actions) (void)engine_->prepared->actions.add(each);
}

trial_report local_runner::run_prepared(std::span<const decision> decisions, wanted level,
                                        observer* listener) {
    return engine_->run(decisions, {.contents = level}, listener);
}

trial_report local_runner::repeat_prepared(std::span<const decision> decisions, wanted level,
                                           observer* listener) {
    return engine_->run(decisions, {.contents = level, .uses_cache = false}, listener);
}

trial_report local_runner::run_with_pause(wanted level, observer* listener, setup_pause& pause) {
    const bool has_pause = setup_identity(level, false).has_value();
    return engine_->run({}, {.contents = level, .pause = has_pause ? &pause : nullptr}, listener);
}

std::optional<std::string> local_runner::setup_identity(wanted level, bool uses_late_seed) const {
    if (!engine_->base || !engine_->prepared) return std::nullopt;
    return detail::setup_identity(*engine_->prepared, engine_->base->application, level,
                                  uses_late_seed);
}

outcome local_runner::run_traced(const schedule& input, observer* listener) {
    return run_with(engine_->application, input, {.listener = listener}, engine_->space,
                    {.undisturbed = &engine_->measurements});
}

void local_runner::run(std::span<const trial_request> requests, const sink& on_report) {
    const schedule* last_base = nullptr;
    for (std::size_t index = 0; index < requests.size(); ++index) {
        const trial_request& request = requests[index];
        if (request.base != last_base) prepare(*request.base);
        last_base = request.base;
        on_report(index, run_prepared(request.decisions, request.what));
    }
}

schedule local_runner::describe(const trial_request& request) const {
    schedule output = *request.base;
    // If another runner ran the trial, this one has not prepared the schedule.
    if (const auto config = settings_of(engine_->application, output.application);
        config && nodes_of(*config) != engine_->nodes) {
        engine_->offer(nodes_of(*config));
        engine_->base.reset();  // forces the next run to prepare again
    }
    engine_->words.spell(request.decisions, output.deviations);
    return output;
}

decision local_runner::renamed(const decision& original, const name_map& names) const {
    return engine_->words.renamed(original, names);
}

vocabulary& local_runner::words() { return engine_->words; }

detail::undisturbed_cache& local_runner::measurements() { return engine_->measurements; }

// ---- determinism ----

std::optional<divergence> difference_between(const outcome& first, const outcome& second) {
    if (first.is_timed_out || second.is_timed_out) return std::nullopt;
    if (first.trace_hash != second.trace_hash) return first_divergence(first.trace, second.trace);
    if (is_same_run(first, second)) return std::nullopt;
    const auto [one, other] = std::ranges::mismatch(first.printed, second.printed, {},
                                                    &printed_line::text, &printed_line::text);
    if (one == first.printed.end() || other == second.printed.end())
        return divergence{0, "the output of the first run", "other output"};
    constexpr std::size_t bytes_max = 200;
    return divergence{one->events_before,
                      "prints " + without_controls(masked_output(one->text), bytes_max),
                      "prints " + without_controls(masked_output(other->text), bytes_max)};
}

std::optional<divergence> check_determinism(const application& application,
                                            const schedule& schedule) {
    const std::uint64_t shakes = detail::system_of(application).budgets.determinism_reruns;
    const outcome first = run(application, schedule, {.record_sites = false});
    for (std::uint64_t seed = 1; seed <= shakes; ++seed) {
        // Enough blocks that the first allocations of a trial do not consume all of them.
        const shaken_heap heap({.seed = seed, .blocks = 96});
        const outcome repeat = run(application, schedule, {.record_sites = false});
        if (auto difference = difference_between(first, repeat)) return difference;
    }
    return std::nullopt;
}

}  // namespace partita
