#include <partita/campaign/shard.hpp>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <stdexcept>

#include <partita/options/replaying.hpp>
#include <partita/options/reproduction.hpp>
#include <partita/report/provenance.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/workers/interruptions.hpp>

#include <partita/searches/exploration.hpp>
#include <partita/searches/findings.hpp>

namespace partita::cli {
namespace {

/// The most counterexamples that one part of an exhaustive search keeps. All are counted.
constexpr std::size_t kept_max = 100;

/// What one unit came to.
struct unit_outcome {
    campaign_unit unit;
    std::vector<counterexample> found;
};

/// Without the date: equal work gives equal bytes.
provenance undated(std::string strategy, std::string seed = {}) {
    provenance made = provenance_of(std::move(strategy), std::move(seed));
    made.found_at.clear();
    return made;
}

void take_leak(const std::optional<nondeterminism>& leak, unit_outcome& to) {
    if (!leak) return;
    to.unit.end = unit_end::nondeterministic;
    to.unit.note = in_words(*leak);
    to.found.clear();
}

/// The words of a line, but for one option and its value.
std::vector<std::string> words_without(const campaign_line& line,
                                       const std::vector<std::string>& names) {
    std::vector<std::string> words;
    for (std::size_t at = 0; at < line.words.size(); ++at) {
        const std::string& word = line.words[at];
        const std::string name = word.substr(0, word.find('='));
        if (std::find(names.begin(), names.end(), name) == names.end()) {
            words.push_back(word);
        } else if (name == word) {
            ++at;
        }
    }
    return words;
}

// ---- the three kinds of searches ---------------------------------------------------------------

unit_outcome run_unit(const session&, const random_search& search, const unit_place& place,
                      const isolation_options& with) {
    const std::uint64_t seed = search.first_seed + place.index;
    const application& of = search.what.of;
    explore_options options;
    options.seed = seed;
    options.trials_max = search.trials;
    options.commands_max = search.commands;
    if (search.what.has_schedule) options.base = search.what.base;
    const exploration done = explore_isolated({of, search.what.base.application, search.plan,
                                               options, true, progress_no_form, place.index == 0},
                                              with);
    unit_outcome made;
    std::vector<std::string> words = words_without(*place.line, {"--seeds", "--seed"});
    words.insert(words.end(), {"--seed", std::to_string(seed)});
    made.unit.command = shell_line(words);
    made.unit.trials = done.outcome.trials;
    made.unit.inconclusive = done.outcome.inconclusive;
    made.unit.digest = done.outcome.digest;
    made.unit.failing = done.outcome.found ? 1 : 0;
    if (done.smallest) {
        const trial_report& report = done.smallest->report;
        made.found.push_back(
            make_counterexample(done.smallest->smallest, report.verdict,
                                report.violation.value_or(violation{"bounds", "inconclusive", ""}),
                                report.trace_hash, undated("random", std::to_string(seed))));
    }
    take_leak(leak_in(of, done, with), made);
    return made;
}

/// Of the searches of one part: its findings are minimal only once it is over.
void keep(const certificate& found, findings& kept, const process_runner& trials,
          const schedule& base) {
    for (const failing_trial& each : found.minimal_failing) {
        kept.add(each, [&](const decision_set& set) { return trials.describe({&base, set}); });
    }
}

unit_outcome run_unit(const session&, const exhaustive_search& search, const unit_place& place,
                      const isolation_options& with) {
    const schedule& base = search.what.base;
    const search_part part{static_cast<std::uint32_t>(place.index),
                           static_cast<std::uint32_t>(search.parts)};
    process_runner trials(search.what.of, plan_for_search(search.plan), with);
    findings kept(search.what.of, with, {"", false, kept_max, "dynamic", {}});
    unit_outcome made;
    made.unit.command =
        shell_line(words_without(*place.line, {"--parts"})) +
        (part.count == 1 ? ""
                         : " --part " + to_text(campaign_shard{place.index + 1, search.parts}));
    std::optional<nondeterminism> leak;
    certificate found;
    try {
        found = exhaust_dynamic(trials, base,
                                {.decisions_max = decisions_most(search.plan), .part = part});
        keep(found, kept, trials, base);
        made.unit.trials = found.trials;
        made.unit.failing = found.failing;
        made.unit.inconclusive = found.inconclusive;
        made.unit.digest = found.digest;
        made.unit.note = "bound: " + in_words(search.plan);
        if (place.index == 0) trials.compare_with_twin();
    } catch (const std::logic_error& wrong) {
        leak = nondeterminism{base, {0, wrong.what(), "a trial of it"}};
    }
    if (found.lost != 0) {
        made.unit.end = unit_end::cut_short;
        made.unit.note =
            "nothing tried beyond " + counted(found.lost, "trial") + " that ended their worker";
    }
    made.found = kept.all();
    for (counterexample& each : made.found) each.provenance.found_at.clear();
    for (const auto& each : {leak, kept.leak(), trials.leak()}) take_leak(each, made);
    return made;
}

unit_outcome run_unit(const session& in, const regression_search& search, const unit_place& place,
                      const isolation_options& with) {
    const stored_schedule& from = search.all[place.index];
    const replayed done = replay_stored(in, from, with);
    const trial_report& report = done.outcome.report;
    unit_outcome made;
    made.unit.command = shell_line(search.commands[place.index]);
    made.unit.trials = 1;
    made.unit.failing = done.reproduces() ? 1 : 0;
    made.unit.digest = report.trace_hash;
    if (done.is_stale()) {
        made.unit.end = unit_end::cut_short;
        made.unit.note = "stale: " + joined(done.outcome.edits);
    }
    if (from.finding) {
        made.found.push_back(*from.finding);
    } else if (done.reproduces()) {
        made.found.push_back(make_counterexample(from.schedule, report.verdict, *report.violation,
                                                 report.trace_hash, undated("scenario")));
    }
    for (counterexample& each : made.found) each.status = status_of(done);
    return made;
}

}  // namespace

campaign_results run_shard(const session& in, const campaign& campaign, const campaign_shard& shard,
                           const isolation_options& with) {
    campaign_results all{campaign.digest, program_identity(), searches_of(campaign), {}, {}, {}};
    if (shard.count > 1) all.shards = {shard};
    for (const std::uint64_t number : units_of(shard, campaign.units)) {
        const unit_place place = unit_at(campaign, number);
        unit_outcome done =
            std::visit([&](const auto& search) { return run_unit(in, search, place, with); },
                       place.line->search);
        if (interruptions::came() != 0) throw interrupted{};
        done.unit.number = number;
        add_unit(all, std::move(done.unit), done.found);
    }
    return all;
}

std::string program_identity() {
    std::ifstream file("/proc/self/exe", std::ios::binary);
    const std::string bytes{std::istreambuf_iterator<char>(file), {}};
    return build_in_words() + ", " + content_digest(bytes).substr(0, 16);
}

}  // namespace partita::cli
