#include <cli/campaign/shard.hpp>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <sstream>

#include <cli/campaign/working_directory.hpp>
#include <cli/options/reproduction.hpp>
#include <engine/replaying/replaying.hpp>
#include <partita/schedules/excuse_rules.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/own_program.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/delays.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/workers/interruptions.hpp>

#include <engine/replaying/input_files.hpp>
#include <engine/searching/continuing.hpp>
#include <engine/searching/exhaustive/exhaustion.hpp>
#include <engine/searching/exploration.hpp>
#include <engine/searching/findings.hpp>
#include <entrances/suites/failure_words.hpp>
#include <entrances/suites/first_run.hpp>
#include <entrances/suites/group_search.hpp>

namespace partita::cli {
namespace {

/// Limits the counterexamples stored per part of an exhaustive search. All are counted.
constexpr std::size_t findings_max = 100;

/// Omits the date so that results are reproducible.
sent_finding undated(counterexample finding) {
    finding.provenance.found_at.clear();
    return {std::move(finding)};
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
                            const search_result& summary, std::uint64_t seed) {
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
    return text;
}

std::string listed_shortfalls(const std::vector<std::string>& shortfalls) {
    std::string text;
    for (const std::string& each : shortfalls) text += "not tried: " + each + "\n";
    return text;
}

/// Gives the unit the verdict of its search. `first_reason` is that of its first inconclusive
/// trial.
void record_verdict(search_facts facts, const std::optional<violation>& first_reason,
                    campaign_unit& unit) {
    facts.failures = 0;  // a baseline may have them, and then the rest decides
    const conclusion end = conclude(facts);
    if (end.verdict != verdict::inconclusive) return;
    unit.end = end.is_nondeterministic ? unit_end::nondeterministic : unit_end::cut_short;
    const std::optional<violation>& reason = end.reason ? end.reason : first_reason;
    if (end.is_nondeterministic || !reason) return;
    const bool has_no_verdict = end.reason || unit.inconclusive == unit.trials;
    unit.note = (has_no_verdict ? "proves nothing: " : "a trial is inconclusive: ") + reason->kind +
                ": " + reason->explanation + (unit.note.ends_with('\n') ? "\n" + unit.note : "");
}

/// `note` is for a search that has ended as it should.
unit_outcome unit_of(const search_result& result, const findings& store, std::string command,
                     std::string note) {
    unit_outcome outcome;
    campaign_unit& unit = outcome.unit;
    const search_facts facts = facts_of(result);
    unit.command = std::move(command);
    unit.trials = result.trials;
    unit.failing = facts.failures;
    unit.inconclusive = facts.inconclusive;
    unit.digest = result.digest;
    unit.note = std::move(note) + listed_shortfalls(result.shortfalls) +
                listed_shortfalls(skipped_checks_in(result.excuses));
    unit.excuses = result.excuses;
    const auto& first = result.first_inconclusive;
    record_verdict(facts, first ? first->second.violation : std::nullopt, unit);
    if (result.holds_on_base) unit.end = unit_end::holds_on_base;
    if (result.leak) {
        unit.note = in_words(*result.leak);
    } else {
        for (const counterexample& each : store.all()) outcome.found.push_back(undated(each));
    }
    return outcome;
}

finding_options unsaved(std::string strategy, std::string seed, search_origin origin) {
    return {.corpus_file = "",
            .save = false,
            .save_most = findings_max,
            .strategy = std::move(strategy),
            .seed = std::move(seed),
            .origin = std::move(origin)};
}

// ---- the kinds of searches ---------------------------------------------------------------------

struct unit_context {
    const session& invocation;
    const campaign& work;
    unit_position position;
    const isolation_options& isolation;
    const unit_outcome* checkpoint;  ///< of an earlier command; may be null
    std::function<void(unit_outcome)> on_checkpoint;
};

/// The counterexamples of the target that the file of `--continue` has.
std::vector<stored_schedule> continued_bugs(const campaign& work, const subject& target) {
    std::vector<stored_schedule> entries;
    if (!work.continued) return entries;
    entries.reserve(work.continued->bugs.size());
    for (const counterexample& each : work.continued->bugs)
        entries.push_back(as_stored(each, each.id, ""));
    return entries_about(target.app, target.base, std::move(entries));
}

/// Replays them as `regress` does. Tonight's trials may not meet a bug, but only a fix or the
/// baseline of a gate may remove it from the results.
unit_outcome replay_earlier_bugs(const unit_context& context, std::vector<stored_schedule> bugs) {
    constexpr std::size_t short_id = 4;
    unit_outcome outcome;
    for (stored_schedule& each : bugs) {
        (void)resolve(context.invocation, each);  // replay_stored() reports an error
        const replayed trial = replay_stored(context.invocation, each, context.isolation);
        const counterexample& finding = each.finding.value();
        const counterexample_status status = status_of(trial);
        if (status != counterexample_status::reproduces)
            outcome.unit.note.append(to_text(status))
                .append(": " + finding.id.substr(0, short_id) + "\n");
        if (status == counterexample_status::stale) outcome.unit.end = unit_end::cut_short;
        if (status != counterexample_status::fixed)
            outcome.found.emplace_back(sent_finding{finding}).status = status;
    }
    return outcome;
}

search_memory memory_under(const std::string& key, const search_memories& memories) {
    const auto entry = memories.find(key);
    return entry == memories.end() ? search_memory{} : entry->second;
}

/// The rest of the search, after the checkpoint of a unit that was stopped.
void skip_to_checkpoint(explore_options& draws, const unit_outcome& checkpoint,
                        const std::string& key) {
    // In fewer trials, no fault may act, which makes a search inconclusive.
    constexpr std::uint64_t trials_min = 8;
    const std::uint64_t trials = std::min(checkpoint.unit.trials, draws.trials_max);
    draws.seed ^= mix_bits(checkpoint.unit.digest);
    draws.trials_max = std::max(draws.trials_max - trials, std::min(draws.trials_max, trials_min));
    if (draws.memory) draws.memory->merge(memory_under(key, checkpoint.learned));
}

unit_outcome run_unit(const unit_context& context, const random_search& search) {
    const unit_position& position = context.position;
    const std::uint64_t seed = search.first_seed + position.index;
    const subject& target = search.target;
    const bool uses_twin = position.index == 0;  // a twin takes up to a second
    isolation_options isolation = context.isolation;
    isolation.repeats_first = !uses_twin;
    findings store(target.app, isolation,
                   unsaved("random", std::to_string(seed), origin_of(target, search.plan)));
    const std::vector<stored_schedule> bugs = continued_bugs(context.work, target);
    known_bugs skipped(context.invocation, bugs, isolation);
    const unit_outcome carried = position.index == 0 && context.checkpoint == nullptr
                                     ? replay_earlier_bugs(context, bugs)
                                     : unit_outcome{};

    const std::string key = memory_key(target, search.plan);
    const auto& continued = context.work.continued;
    const search_memory start = continued ? memory_under(key, continued->learned) : search_memory{};
    random_options source{
        .draws = {.seed = seed, .trials_max = search.trials, .commands_max = search.commands},
        .named = search.named};
    source.draws.memory = start;
    if (continued) {
        source.draws.part = {static_cast<std::uint32_t>(position.index),
                             static_cast<std::uint32_t>(position.line->units)};
    }
    if (context.checkpoint != nullptr) skip_to_checkpoint(source.draws, *context.checkpoint, key);

    const auto outcome_of = [&](const exploration& result) {
        unit_outcome outcome = unit_of(
            result, store,
            command_of(*position.line, {"--seeds", "--seed"}, {"--seed", std::to_string(seed)}),
            carried.unit.note + listed_failures(context.invocation, target, result, seed));
        add_failures(outcome, carried.found);
        if (outcome.unit.end == unit_end::complete) outcome.unit.end = carried.unit.end;
        if (result.outcome.memory && !result.leak)
            outcome.learned[key] = result.outcome.memory->changes_since(start);
        return context.checkpoint == nullptr
                   ? outcome
                   : resumed_outcome(*context.checkpoint, std::move(outcome));
    };
    source.on_checkpoint = [&](const exploration& it) { context.on_checkpoint(outcome_of(it)); };
    return outcome_of(search_at_random({.target = target,
                                        .plan = search.plan,
                                        .isolation = isolation,
                                        .keeps_going = search.keeps_going,
                                        .judges_first_start = search.judges_first_start,
                                        .uses_twin = uses_twin,
                                        .skipped = continued ? &skipped : nullptr,
                                        .base = context.work.base.get(),
                                        .store = &store},
                                       source));
}

unit_outcome run_unit(const unit_context& context, const exhaustive_search& search) {
    const unit_position& position = context.position;
    const isolation_options& isolation = context.isolation;
    const subject target = with_preconditions(search.target, isolation);
    const search_part part{static_cast<std::uint32_t>(position.index),
                           static_cast<std::uint32_t>(search.parts)};
    findings store(target.app, isolation, unsaved("dynamic", "", {.property = target.property}));
    // The first part has all schedules with one fault; the others have no trial then.
    exhaustion result =
        search_exhaustively({.target = target,
                             .plan = search.plan,
                             .isolation = isolation,
                             .uses_twin = position.index == 0,
                             .base = context.work.base.get(),
                             .store = &store},
                            {.bounds = {.decisions_max = decisions_most(search.plan), .part = part},
                             .offered = plan_for_search(search.plan),
                             .expects_faults = search.expects_faults,
                             .stores_at_end = true});
    if (!result.defect) result.bugs.clear();  // the certificate has counted them

    std::vector<std::string> part_flag;
    if (part.count != 1)
        part_flag = {"--part", to_text(campaign_shard{position.index + 1, search.parts})};
    unit_outcome outcome =
        unit_of(result, store, command_of(*position.line, {"--parts"}, part_flag),
                "bound: " + in_words(search.plan));
    if (result.defect) outcome.unit.note = in_words(*result.defect);
    return outcome;
}

unit_outcome run_unit(const unit_context& context, const crash_state_search& crashes) {
    const session& invocation = context.invocation;
    const unit_position& position = context.position;
    const isolation_options& isolation = context.isolation;
    const subject& target = crashes.target;
    findings store(target.app, isolation,
                   unsaved(crash_strategy, "", {.inputs = crashes.states.inputs()}));
    const search_result result = search({.target = target,
                                         .isolation = isolation,
                                         .keeps_going = true,
                                         .base = context.work.base.get(),
                                         .store = &store},
                                        *invocation.make_crash_source(crashes.states));
    return unit_of(result, store, shell_line(position.line->words), "");
}

unit_outcome run_unit(const unit_context& context, const regression_search& search) {
    const session& invocation = context.invocation;
    const unit_position& position = context.position;
    const isolation_options& isolation = context.isolation;
    stored_schedule input = search.schedules[position.index];
    (void)resolve(invocation, input);  // replay_stored() reports an error
    replayed trial = replay_stored(invocation, input, isolation);
    const bool is_old = context.work.base && context.work.base->has_failure_of(input, trial);
    const trial_report& report = trial.outcome.report;
    unit_outcome result;
    result.unit.command = shell_line(search.commands[position.index]);
    result.unit.trials = 1 + trial.outcome.neighbours;
    result.unit.digest = report.trace_hash;
    result.unit.excuses = trial.excuses;
    if (is_old) return result;
    result.unit.failing = trial.reproduces() ? 1 : 0;
    record_verdict(facts_of(trial), report.violation, result.unit);
    if (trial.holds_on_base) result.unit.end = unit_end::holds_on_base;
    if (trial.is_stale()) result.unit.note = "stale: " + joined(trial.outcome.edits);
    if (input.finding && !(context.work.base && trial.fails_differently)) {
        result.found.push_back({*input.finding});
    }
    // A baseline that knows the stored failure must not excuse another one.
    if (trial.reproduces() && (!input.finding || trial.fails_differently)) {
        const schedule& failing = input.finding ? trial.outcome.replayed : input.schedule;
        result.found.push_back(undated(counterexample_of(*trial.app, failing, report, "scenario")));
    }
    for (counterexample& each : result.found) each.status = status_of(trial);
    return result;
}

unit_outcome run_unit(const unit_context& unit, const suite_search& suite) {
    const session& invocation = unit.invocation;
    const unit_position& position = unit.position;
    const isolation_options& isolation = unit.isolation;
    const listed_test& test = suite.tests[position.index % suite.tests.size()];
    const std::uint64_t seed = suite.first_seed + position.index / suite.tests.size();
    suite_context context = context_of(invocation, suite.options);
    context.base = unit.work.base.get();
    const test_search search(context, test, isolation);
    unit_outcome result;
    search_facts facts;
    result.unit.command = "test " + shell_line({test.name});
    bool has_had_faults = false;
    bool holds_on_base = false;
    const auto add = [&](const test_findings& findings) {
        has_had_faults = has_had_faults || !findings.kinds.empty() || !findings.failures.empty();
        result.unit.trials += findings.trials;
        result.unit.inconclusive += findings.inconclusive;
        result.unit.digest = mix_bits(result.unit.digest ^ findings.digest);
        result.unit.note += listed_shortfalls(findings.shortfalls) +
                            listed_shortfalls(skipped_checks_in(findings.excuses));
        result.unit.excuses.add(findings.excuses);
        for (const test_failure& each : findings.failures) {
            facts.add(facts_of(each));
            holds_on_base = holds_on_base || each.holds_on_base;
            if (fails_run(each.status)) {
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
    const test_findings first = first_run_of(test, suite.tests, context, isolation, {});
    add(first);
    test_search_limits limits{.seed = seed,
                              .trials_max = suite.trials,
                              .keeps_going = suite.keeps_going,
                              .traits = first.traits};
    const bool has_passed = !first.is_skipped && (first.failures.empty() || first.traits.needed);
    if (has_passed && test.is_whole_group && !test.group->programs.empty()) {
        // They run together only once.
    } else if (has_passed && test.is_whole_group) {
        const auto group = group_search::around(test, suite.tests, context, isolation).value();
        add(group.search_orders(limits, 0, first.reported.failed));
        add(group.search_overlaps(limits, group.overlapping(first.reported)));
    } else if (has_passed) {
        const listed_test form = searched_form_of(test, first.traits, suite.tests, context);
        const test_search own(context, form, isolation);
        add(own.search(limits));
        limits.ignores_body = true;
        limits.is_first = false;
        if (test.is_body_guessed && result.found.empty()) add(own.search(limits));
    }
    // The note has the reason already.
    const std::string note = result.unit.note;
    record_verdict(facts, std::nullopt, result.unit);
    result.unit.note = note;
    if (holds_on_base) result.unit.end = unit_end::holds_on_base;
    if (result.unit.end == unit_end::complete &&
        (first.is_skipped || (suite.options.plan.kinds && !has_had_faults)))
        result.unit.end = unit_end::idle;
    return result;
}

campaign_results empty_results(const campaign& campaign, const campaign_shard& shard) {
    campaign_results all{campaign.digest, program_identity(), searches_of(campaign), {}, {}, {}};
    if (shard.count > 1) all.shards = {shard};
    for (const auto& [machine, digests] : campaign.images)
        all.inputs["image of " + machine] = digests;
    if (campaign.continued) all.learned = campaign.continued->learned;
    return all;
}

/// Requires: its number is greater than all others.
void add_outcome(campaign_results& all, unit_outcome outcome) {
    for (const auto& each : outcome.inputs) {
        if (all.inputs.insert(each).first->second != each.second && !is_listing(each))
            throw failure(escaped(each.first) + " has changed while the campaign ran");
    }
    merge(all.learned, outcome.learned);
    add_unit(all, std::move(outcome.unit), {outcome.found.begin(), outcome.found.end()});
}

}  // namespace

campaign_results results_of(const campaign& work, const campaign_shard& shard,
                            const unit_progress& progress) {
    campaign_results all = empty_results(work, shard);
    for (const std::uint64_t number : units_of(shard, work.units)) {
        unit_outcome outcome;
        if (const unit_outcome* const stored = progress.outcome_of(number); stored != nullptr) {
            outcome = *stored;
        } else {
            outcome.unit.number = number;
            outcome.unit.command = shell_line(unit_at(work, number).line->words);
        }
        if (!progress.is_finished(number)) outcome.unit.end = unit_end::not_run;
        add_outcome(all, std::move(outcome));
    }
    return all;
}

void run_units(const session& invocation, const campaign& campaign, const campaign_shard& shard,
               const unit_progress& progress, const isolation_options& isolation,
               const std::function<void(unit_outcome)>& on_outcome) {
    const working_directory within(campaign.directory);
    input_recorder inputs(campaign.directory);
    inputs.record_names();
    for (const std::uint64_t number : units_of(shard, campaign.units)) {
        if (progress.is_finished(number)) continue;
        const auto send = [&](unit_outcome outcome, bool is_checkpoint) {
            if (interruptions::came() != 0) throw interrupted{};
            outcome.inputs = inputs.take_new();
            outcome.unit.number = number;
            outcome.is_checkpoint = is_checkpoint;
            on_outcome(std::move(outcome));
        };
        // A copy, because the next checkpoint may replace it.
        std::optional<unit_outcome> checkpoint;
        if (const unit_outcome* const stored = progress.outcome_of(number)) checkpoint = *stored;
        const unit_context context{
            .invocation = invocation,
            .work = campaign,
            .position = unit_at(campaign, number),
            .isolation = isolation,
            .checkpoint = checkpoint ? &*checkpoint : nullptr,
            .on_checkpoint = [&](unit_outcome it) { send(std::move(it), true); }};
        send(std::visit([&](const auto& search) { return run_unit(context, search); },
                        context.position.line->search),
             false);
    }
}

std::string program_identity() {
    std::ifstream file(find_own_program().file, std::ios::binary);
    std::ostringstream bytes;
    bytes << file.rdbuf();
    return build_in_words() + ", " + content_digest(bytes.view()).substr(0, 16);
}

}  // namespace partita::cli
