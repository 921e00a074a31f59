#include <cli/campaign/shard.hpp>

#include <algorithm>
#include <fstream>
#include <iterator>

#include <cli/campaign/working_directory.hpp>
#include <cli/options/reproduction.hpp>
#include <cli/report/certificate_text.hpp>
#include <models/replaying/replaying.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/delays.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/workers/interruptions.hpp>
#include <partita/workers/own_program.hpp>

#include <cli/searches/coverage.hpp>
#include <cli/searches/divergence.hpp>
#include <cli/searches/exploration.hpp>
#include <cli/searches/findings.hpp>
#include <cli/searches/test_search.hpp>
#include <models/replaying/input_files.hpp>

namespace partita::cli {
namespace {

/// Limits the counterexamples stored per part of an exhaustive search. All are counted.
constexpr std::size_t findings_max = 100;

struct unit_outcome {
    campaign_unit unit;
    std::vector<counterexample> found;
};

/// Omits the date so that results are reproducible.
counterexample undated(counterexample finding) {
    finding.provenance.found_at.clear();
    return finding;
}

void record_nondeterminism(const std::optional<nondeterminism>& leak, unit_outcome& result) {
    if (!leak) return;
    result.unit.end = unit_end::nondeterministic;
    result.unit.note = in_words(*leak);
    result.found.clear();
}

void record_empty_search(const violation& reason, unit_outcome& result) {
    result.unit.end = unit_end::cut_short;
    result.unit.note = "proves nothing: " + reason.kind + ": " + reason.explanation;
}

void record_reached_bound(const violation& reason, unit_outcome& result) {
    result.unit.end = unit_end::cut_short;
    result.unit.note = "a trial is inconclusive: " + reason.kind + ": " + reason.explanation;
}

/// Returns the command of a line with `added` in place of the named flags and their values.
std::string command_of(const campaign_line& line, const std::vector<std::string>& flags,
                       const std::vector<std::string>& added) {
    std::vector<std::string> words;
    for (std::size_t index = 0; index < line.words.size(); ++index) {
        const std::string& word = line.words[index];
        const std::string name = word.substr(0, word.find('='));
        if (std::ranges::count(flags, name) == 0) {
            words.push_back(word);
        } else if (name == word) {
            ++index;
        }
    }
    words.insert(std::ranges::find(words, "--"), added.begin(), added.end());
    return shell_line(words);
}

/// The failures that do not fail a search, each with its replay.
std::string listed_failures(const session& invocation, const subject& target,
                            const exploration& summary, std::uint64_t seed) {
    std::string text;
    const auto add = [&](const std::string& lead, const schedule& failing,
                         const trial_report& report) {
        text += lead + "\nbecause: " + report.violation.value().explanation + "\nreplay: " +
                run_document(invocation, with_host_names(target.app.host_names, failing),
                             target.property);
    };
    const std::string origin = "seed " + std::to_string(seed) + " ";
    for (const sensitive_failure& each : summary.sensitive_to_time) {
        add("sensitive to time: " + origin + format_least_delay(delay_of(each.least.smallest)),
            each.least.smallest, each.least.report);
    }
    for (const auto& [failing, report] : summary.outcome.first_start_failures)
        add("first start: " + origin + "fails only with --first-start", failing, report);
    return text;
}

std::string listed_shortfalls(const std::vector<std::string>& shortfalls) {
    std::string text;
    for (const std::string& each : shortfalls) text += "not tried: " + each + "\n";
    return text;
}

// ---- the kinds of searches ---------------------------------------------------------------------

unit_outcome run_unit(const session& invocation, const random_search& search,
                      const unit_position& position, const isolation_options& isolation) {
    const std::uint64_t seed = search.first_seed + position.index;
    const application& app = search.target.app;
    explore_options options;
    options.seed = seed;
    options.trials_max = search.trials;
    options.commands_max = search.commands;
    options.judges_first_start = search.judges_first_start;
    if (search.target.has_schedule) options.base = search.target.base;
    options.has_usual_workload = search.target.has_usual_workload;
    search_origin origin = origin_of(search.target, search.plan);
    const exploration summary = explore_isolated({.app = app,
                                                  .reference = search.target.base.application,
                                                  .plan = search.plan,
                                                  .options = options,
                                                  .progress = progress_no_form,
                                                  .compares = position.index == 0,
                                                  .assertions = &origin.assertions,
                                                  .delay_max = search.delay_max},
                                                 isolation);
    unit_outcome result;
    result.unit.command =
        command_of(*position.line, {"--seeds", "--seed"}, {"--seed", std::to_string(seed)});
    result.unit.trials = summary.outcome.trials;
    result.unit.inconclusive = summary.outcome.inconclusive;
    result.unit.digest = summary.outcome.digest;
    result.unit.failing = summary.outcome.found ? 1 : 0;
    result.unit.note = listed_failures(invocation, search.target, summary, seed) +
                       listed_shortfalls(summary.outcome.shortfalls);
    if (const auto& shrunk = summary.smallest; !shrunk) {
        // A campaign has no budget of time.
        if (const auto reason = lack_of_faults(search.plan, search.named, summary.outcome, false))
            record_empty_search(*reason, result);
    } else if (shrunk->report.verdict == verdict::holds) {
        record_empty_search(
            {"bounds", "failure did not repeat", "its schedule holds when it runs again"}, result);
    } else {
        result.found = {undated(counterexample_of(app, shrunk->smallest, shrunk->report, "random",
                                                  std::to_string(seed), origin))};
    }
    // The first trial has no fault of the search.
    const auto& undecided = summary.outcome.first_inconclusive;
    if (!summary.outcome.found && undecided && undecided->second.violation &&
        (summary.outcome.inconclusive == summary.outcome.trials ||
         (!app.bounds_are_findings && fault_count(undecided->first) == 0)))
        record_empty_search(*undecided->second.violation, result);
    else if (!summary.outcome.found && undecided && undecided->second.violation &&
             app.bounds_are_findings && undecided->second.violation->property == "bounds")
        record_reached_bound(*undecided->second.violation, result);
    record_nondeterminism(leak_in(app, summary, isolation), result);
    return result;
}

unit_outcome run_unit(const session&, const exhaustive_search& search,
                      const unit_position& position, const isolation_options& isolation) {
    const schedule& base = search.target.base;
    const search_part part{static_cast<std::uint32_t>(position.index),
                           static_cast<std::uint32_t>(search.parts)};
    const search_setup setup{search.target.app, plan_for_search(search.plan), isolation, base};
    process_runner trials(setup.app, setup.plan, isolation);
    findings store(search.target.app, isolation,
                   {.corpus_file = "",
                    .save = false,
                    .save_most = findings_max,
                    .strategy = "dynamic",
                    .seed = "",
                    .origin = {.property = search.target.property}});
    unit_outcome result;
    std::vector<std::string> part_flag;
    if (part.count != 1)
        part_flag = {"--part", to_text(campaign_shard{position.index + 1, search.parts})};
    result.unit.command = command_of(*position.line, {"--parts"}, part_flag);
    divergence_cause cause;
    certificate found;
    try {
        found = exhaust_dynamic(trials, base,
                                {.decisions_max = decisions_most(search.plan), .part = part});
        // Which findings of a part are minimal is known only when it ends.
        for (const failing_trial& each : found.minimal_failing) {
            store.add(each, [&](const decision_set& set) { return trials.describe({&base, set}); });
            if (!store.leak()) continue;
            cause = cause_of(setup, each, *store.leak());
            break;
        }
        result.unit.trials = found.trials;
        result.unit.failing = found.failing;
        result.unit.inconclusive = found.inconclusive;
        result.unit.digest = found.digest;
        result.unit.note = "bound: " + in_words(search.plan);
        if (position.index == 0) trials.compare_with_twin();
    } catch (const trial_diverged& problem) {
        cause = cause_of(setup, trials, problem);
    }
    // The first part has all schedules with one fault; the others have no trial then.
    if (found.failing == 0 && search.expects_faults && has_no_fault(found))
        record_empty_search({"bounds", "no fault acted", "no site offers one of its kinds"},
                            result);
    if (found.failing == 0 && found.first_inconclusive && found.inconclusive == found.trials)
        record_empty_search(*found.first_inconclusive, result);
    if (found.lost != 0) {
        result.unit.end = unit_end::cut_short;
        result.unit.note =
            "nothing tried beyond " + counted(found.lost, "trial") + " that ended their worker";
    }
    if (cause.defect) {
        result.unit.end = unit_end::cut_short;
        result.unit.note = in_words(*cause.defect);
    }
    for (const counterexample& each : store.all()) result.found.push_back(undated(each));
    for (const auto& each : {cause.leak, trials.leak()}) record_nondeterminism(each, result);
    return result;
}

unit_outcome run_unit(const session& invocation, const regression_search& search,
                      const unit_position& position, const isolation_options& isolation) {
    stored_schedule input = search.schedules[position.index];
    (void)resolve(invocation, input);  // replay_stored() reports an error
    const replayed trial = replay_stored(invocation, input, isolation);
    const trial_report& report = trial.outcome.report;
    unit_outcome result;
    result.unit.command = shell_line(search.commands[position.index]);
    result.unit.trials = 1 + trial.outcome.neighbours;
    result.unit.failing = trial.reproduces() ? 1 : 0;
    result.unit.digest = report.trace_hash;
    if (trial.is_stale()) {
        result.unit.end = unit_end::cut_short;
        result.unit.note = "stale: " + joined(trial.outcome.edits);
    }
    if (input.finding) {
        result.found.push_back(*input.finding);
    }
    // A baseline that knows the stored failure must not excuse another one.
    if (trial.reproduces() && (!input.finding || trial.fails_differently)) {
        const schedule& failing = input.finding ? trial.outcome.replayed : input.schedule;
        result.found.push_back(undated(counterexample_of(*trial.app, failing, report, "scenario")));
    }
    for (counterexample& each : result.found) each.status = status_of(trial);
    return result;
}

/// A test that cannot run is only listed, so that a gate depends on new failures alone.
unit_outcome run_unit(const session& invocation, const suite_search& suite,
                      const unit_position& position, const isolation_options& isolation) {
    const listed_test& test = suite.tests[position.index % suite.tests.size()];
    const std::uint64_t seed = suite.first_seed + position.index / suite.tests.size();
    const test_search search(invocation, test, suite.options, isolation);
    unit_outcome result;
    result.unit.command = "test " + shell_line({test.name});
    const auto add = [&](const test_findings& findings) {
        result.unit.trials += findings.trials;
        result.unit.inconclusive += findings.inconclusive;
        result.unit.digest = mix_bits(result.unit.digest ^ findings.digest);
        result.unit.note += listed_shortfalls(findings.shortfalls);
        for (const test_failure& each : findings.failures) {
            if (each.status <= test_status::flaky) {
                ++result.unit.failing;
                result.found.push_back(undated(search.counterexample_for(each, seed)));
                continue;
            }
            const std::string condition = condition_of(each);
            result.unit.note += std::string(to_text(each.status)) +
                                (condition.empty() ? "" : ": ") + condition +
                                "\nbecause: " + reason_of(each) + "\n";
            if (!each.schedule.application.name.empty())
                result.unit.note +=
                    "replay: " + run_document(invocation, each.schedule, std::nullopt);
        }
    };
    const test_findings first = search.run_once(true);
    add(first);
    if (first.is_skipped || !first.failures.empty()) return result;
    const std::uint64_t trials =
        first.wakeups == 0 && !suite.options.plan.kinds && !test.is_body_guessed
            ? std::min(suite.trials, trials_without_threads)
            : suite.trials;
    add(search.search({.seed = seed, .trials_max = trials, .virtual_time = first.virtual_time}));
    if (test.is_body_guessed && result.found.empty())
        add(search.search({.seed = seed,
                           .trials_max = trials,
                           .virtual_time = first.virtual_time,
                           .ignores_body = true}));
    return result;
}

}  // namespace

campaign_results run_shard(const session& invocation, const campaign& campaign,
                           const campaign_shard& shard, const isolation_options& isolation) {
    campaign_results all{campaign.digest, program_identity(), searches_of(campaign), {}, {}, {}};
    if (shard.count > 1) all.shards = {shard};
    for (const auto& [machine, digests] : campaign.images)
        all.inputs["image of " + machine] = digests;
    const working_directory within(campaign.directory);
    input_recorder inputs(campaign.directory);
    for (const std::uint64_t number : units_of(shard, campaign.units)) {
        const unit_position position = unit_at(campaign, number);
        unit_outcome result = std::visit(
            [&](const auto& search) { return run_unit(invocation, search, position, isolation); },
            position.line->search);
        if (interruptions::came() != 0) throw interrupted{};
        all.inputs.merge(inputs.take_new());
        result.unit.number = number;
        add_unit(all, std::move(result.unit), result.found);
    }
    return all;
}

std::string program_identity() {
    std::ifstream file(find_own_program().file, std::ios::binary);
    const std::string bytes{std::istreambuf_iterator<char>(file), {}};
    return build_in_words() + ", " + content_digest(bytes).substr(0, 16);
}

}  // namespace partita::cli
