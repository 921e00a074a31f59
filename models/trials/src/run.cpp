#include <partita/trials/run.hpp>

#include <optional>
#include <utility>

#include <partita/trials/shaken_heap.hpp>

#include "generate.hpp"
#include "trial_run.hpp"

namespace partita {

outcome run(const application& application, const schedule& schedule, const run_options& options,
            workspace& space) {
    const auto prepared = detail::prepare(application, schedule);
    if (!prepared) return detail::refused(schedule, prepared.error());
    const wanted what = options.record_sites ? wanted::sites : wanted::verdict;
    detail::trial_run trial(*prepared, {}, {what}, options, space);
    outcome made = trial.run();
    made.trace = trial.take_trace();
    return made;
}

outcome run(const application& application, const schedule& schedule, const run_options& options) {
    workspace space;
    return run(application, schedule, options, space);
}

// ---- one trial after the other -----------------------------------------------------------------

struct local_runner::engine {
    const partita::application& application;
    fault_plan plan;
    std::vector<fault_step> custom;  ///< that may be struck with
    std::vector<node_id> nodes;      ///< that the alternatives are for
    std::vector<site_action> actions;
    std::vector<action_id> alternatives;
    vocabulary words;
    std::optional<schedule> base;
    result<detail::prepared_schedule> prepared;
    workspace space;
    std::optional<rehearsal> copies;
    detail::race_log races{};

    /// What there is to choose from in a cluster of these nodes.
    void offer(const std::vector<node_id>& all) {
        if (nodes == all) return;
        nodes = all;
        actions = actions_of({plan, application.rewrites, nodes, custom});
        alternatives.clear();
        for (const site_action& each : actions)
            alternatives.push_back(words.add_action(std::string(each.form->verb), words_of(each)));
    }
};

local_runner::local_runner(const application& application, fault_plan plan)
    : engine_(new engine{application, std::move(plan), {}, {}, {}, {}, {}, {}, {}, {}, {}}) {
    if (engine_->plan.allows(fault_kind::custom)) engine_->custom = detail::all_custom(application);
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

trial_report local_runner::run_prepared(std::span<const decision> decisions, wanted what,
                                        observer* listener) {
    engine& with = *engine_;
    if (!with.prepared) {
        trial_report report = detail::refused(*with.base, with.prepared.error());
        report.met.resize(report.met.size() + decisions.size());
        return report;
    }
    // Where nodes find each other first, what a copy sees of the others would be another matter.
    if (with.plan.skips_commuting && !with.copies && !with.prepared->overlay)
        with.copies.emplace(with.prepared->nodes);
    detail::trial_run trial(*with.prepared, decisions,
                            {what, &with.words, &with.plan, with.alternatives,
                             with.copies ? &*with.copies : nullptr, &with.races},
                            {.detail = trace_detail::notes, .listener = listener}, with.space);
    return trial.run();
}

void local_runner::run(std::span<const trial_request> requests, const sink& done) {
    const schedule* prepared = nullptr;
    for (std::size_t at = 0; at < requests.size(); ++at) {
        const trial_request& asked = requests[at];
        if (asked.base != prepared) prepare(*asked.base);
        prepared = asked.base;
        done(at, run_prepared(asked.decisions, asked.what));
    }
}

schedule local_runner::describe(const trial_request& asked) const {
    schedule made = *asked.base;
    // Whoever only describes, for others that ran the trial, has not prepared it.
    if (const auto read = settings_of(engine_->application, made.application);
        read && nodes_of(*read) != engine_->nodes) {
        engine_->offer(nodes_of(*read));
        engine_->base.reset();  // whoever runs next prepares for these
    }
    engine_->words.spell(asked.decisions, made.deviations);
    return made;
}

decision local_runner::renamed(const decision& one, const name_map& names) const {
    return engine_->words.renamed(one, names);
}

vocabulary& local_runner::words() { return engine_->words; }

// ---- is it one ---------------------------------------------------------------------------------

std::optional<divergence> check_determinism(const application& application,
                                            const schedule& schedule) {
    // How often a trial is run again: a comparison of two addresses comes out as before every other
    // time.
    constexpr std::uint64_t shakes = 12;
    const outcome first = run(application, schedule, {.record_sites = false});
    for (std::uint64_t seed = 1; seed <= shakes; ++seed) {
        // So many that what a trial allocates first does not use them up.
        const shaken_heap shaken({.seed = seed, .blocks = 96});
        const outcome again = run(application, schedule, {.record_sites = false});
        if (first.trace_hash != again.trace_hash) return first_divergence(first.trace, again.trace);
    }
    return std::nullopt;
}

}  // namespace partita
