#include "exhaust_search.hpp"

#include <algorithm>
#include <filesystem>

#include <cli/campaign/engines.hpp>
#include <cli/campaign/shard.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/progress_bar.hpp>
#include <engine/replaying/input_files.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/workers/isolation.hpp>

namespace partita::cli {
namespace {

exhaust_options options_of(const exhaust_arguments& args, const subject& target,
                           const fault_plan& plan) {
    exhaust_options options;
    options.decisions_max = decisions_most(plan);
    if (args.deviations && *args.deviations < options.decisions_max)
        options.decisions_max = static_cast<std::uint32_t>(*args.deviations);
    if (args.trials) options.trials_max = *args.trials;
    if (!args.trials && args.space == "sampled") options.trials_max = 10'000;
    options.stop_at_first = args.stop_at_first;
    options.reduce = args.reduce;
    options.failing_kept_max = 10'000;
    if (args.symmetry) options.alike = unnamed_nodes(target);
    if (args.part) {
        const campaign_shard part = parse_shard("--part", *args.part);
        options.part = {static_cast<std::uint32_t>(part.number - 1),
                        static_cast<std::uint32_t>(part.count)};
    }
    return options;
}

/// Everything that determines the trial reports of a search and their order.
std::string identity_of(const exhaust_arguments& args, const subject& target,
                        const fault_plan& plan) {
    const std::string watchdog = args.workers.watchdog ? to_text(*args.workers.watchdog) : "";
    const std::string system = system_identity(target.app, target.base, isolation_of(args.workers));
    schedule base = target.base;
    base.application.parameters.erase(target.app.file_parameter);  // a project may move
    return joined(std::vector{program_identity(), system, to_json(base), in_words(plan),
                              plan.membership ? std::string("membership") : "",
                              std::string(args.symmetry ? "symmetry" : ""),
                              std::string(args.commuting ? "commuting" : ""),
                              std::string(args.all_faults ? "all faults" : ""),
                              std::to_string(options_of(args, target, plan).decisions_max),
                              args.plan.only.value_or(""), args.part.value_or(""),
                              args.trial.property.value_or(""), watchdog},
                  "\n");
}

search_space space_of(const exhaust_arguments& args) {
    if (args.space == "static") return search_space::fixed;
    if (args.space == "sampled") return search_space::sampled;
    return args.space == "worklist" ? search_space::worklist : search_space::dynamic;
}

/// The directory of the cluster file, or else the working directory.
std::filesystem::path project_of(const application& app) {
    return app.file ? std::filesystem::absolute(app.file->path).parent_path() : ".";
}

}  // namespace

std::vector<std::string> unnamed_nodes(const subject& target) {
    std::vector<std::string> names;
    for (const node_id each : nodes_of(target.config())) names.push_back(each.name());
    const schedule work{{}, target.base.steps, target.base.deviations};
    for (const std::string& word : words_in(to_text(work))) std::erase(names, word);
    return names;
}

exhaustion exhaust_with(const exhaust_arguments& args, const subject& target,
                        const fault_plan& plan, bool expects_faults, findings& store,
                        known_bugs* skipped) {
    if (args.space == "worklist" && !target.app.annotations) {
        throw failure("--space worklist: application " + target.app.name +
                      " has no protocol annotations (application_builder::annotate)");
    }
    exhaustive_options options{.space = space_of(args),
                               .bounds = options_of(args, target, plan),
                               .offered = plan_for_search(plan),
                               .expects_faults = expects_faults,
                               .counts_as_original = args.original,
                               .stores_at_end = args.part.has_value()};
    if (args.resume)
        options.resume = {*args.resume, identity_of(args, target, plan), project_of(target.app)};
    progress_bar bar(args.progress);
    return search_exhaustively({.target = target,
                                .plan = plan,
                                .isolation = isolation_of(args.workers),
                                .budget = args.budget,
                                .skipped = skipped,
                                .base = args.base.get(),
                                .store = &store,
                                .on_progress = [&](const progress& it) { bar.show(it); }},
                               options);
}

}  // namespace partita::cli
