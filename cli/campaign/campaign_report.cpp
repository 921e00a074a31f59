#include <cli/campaign/campaign_report.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <span>

#include <cli/options/reproduction.hpp>
#include <cli/report/failure.hpp>
#include <cli/searches/search_report.hpp>
#include <engine/replaying/application_files.hpp>
#include <engine/replaying/base_build.hpp>
#include <engine/replaying/files.hpp>
#include <engine/replaying/schedule_source.hpp>
#include <engine/wording/json_report.hpp>
#include <entrances/suites/test_place.hpp>
#include <entrances/suites/test_suite.hpp>
#include <partita/corpus/corpus.hpp>
#include <partita/faults/thread_site.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/schedules/signature.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/violation_kinds.hpp>

namespace partita::cli {
namespace {

constexpr std::size_t shown_max = 20;

bool fails(const counterexample& found) {
    return found.status == counterexample_status::open ||
           found.status == counterexample_status::reproduces;
}

bool is_simpler(const counterexample& left, const counterexample& right) {
    return std::pair(fault_count(left.schedule), left.id) <
           std::pair(fault_count(right.schedule), right.id);
}

/// Names the test, or the system without the parameters that a search has drawn.
std::string key_of(schedule input, const counterexample& finding) {
    if (const auto test = test_of(input)) {
        const test_place place = place_of(input);
        return "test " + test->first + '\0' + test->second + '\0' + place.directory + '\0' +
               place.program;
    }
    const parameter_names fixed = origin_of(finding).fixed_parameters.value();
    std::erase_if(input.application.parameters,
                  [&](const auto& it) { return !fixed.contains(it.first); });
    return signature_of({input.application, {}, {}}, finding.violation);
}

bool is_among(const known_failures& earlier, const counterexample& found) {
    const auto [first, last] = earlier.equal_range(key_of(found.schedule, found));
    // A flaky test fails in other ways with other seeds. All tests of an unknown runner have one
    // name.
    if (const auto test = test_of(found.schedule); test && test->first != whole_program_runner)
        return first != last;
    const failure_needs needs = needs_of(found);
    return std::any_of(first, last, [&](const auto& it) { return is_same_bug(needs, it.second); });
}

struct open_unit : campaign_unit {};
PARTITA_PARTIAL_MESSAGE(open_unit, command, end, note)

/// The sums over the units of one search.
struct search_sums {
    std::string search;
    std::uint64_t units = 0;
    std::uint64_t done = 0;
    std::uint64_t trials = 0;
    std::uint64_t failing = 0;
    std::uint64_t inconclusive = 0;
    std::uint64_t not_run = 0;
    std::uint64_t idle = 0;
    std::string bound{};
    std::string sensitive{};        ///< the notes of complete units that list failures, as lines
    std::vector<open_unit> open{};  ///< incomplete units

    /// As for a suite, one test must have run and met a fault.
    [[nodiscard]] bool has_tested_nothing() const { return idle != 0 && idle == units; }
};
PARTITA_PARTIAL_MESSAGE(search_sums, search, units, done, trials, failing, inconclusive, open)

struct campaign_summary {
    std::string campaign;
    std::vector<std::string> missing;
    std::vector<search_sums> searches;
    std::vector<const counterexample*> found;
    partita::verdict verdict;
    std::vector<excuse_report> excuses;
};
PARTITA_MESSAGE(campaign_summary, campaign, missing, searches, found, verdict, excuses)

std::vector<search_sums> sums_of(const campaign_results& all) {
    std::vector<search_sums> searches;
    std::uint64_t first = 0;
    for (const campaign_search& search : all.searches) {
        search_sums& sums = searches.emplace_back(search_sums{search.line, search.units});
        for (const campaign_unit& each : all.units) {
            if (each.number < first || each.number >= first + search.units) continue;
            if (each.end == unit_end::not_run) {
                ++sums.not_run;
                continue;
            }
            ++sums.done;
            sums.trials += each.trials;
            sums.failing += each.failing;
            sums.inconclusive += each.inconclusive;
            if (each.end == unit_end::idle) {
                ++sums.idle;
                continue;
            }
            // A bound is a phrase that all units share. A listed failure is whole lines, which are
            // not indented, so that its here-document can be copied.
            if (each.end == unit_end::complete && each.note.ends_with('\n')) {
                sums.sensitive += "    " + each.command + ":\n" + each.note;
            } else if (each.end == unit_end::complete && !each.note.empty()) {
                sums.bound = each.note;
            }
            if (each.end != unit_end::complete) sums.open.push_back({each});
        }
        first += search.units;
    }
    return searches;
}

/// Indents all lines but the first and strips trailing newlines.
std::string indented_lines(std::string text) {
    while (text.ends_with('\n')) text.pop_back();
    for (std::size_t offset = text.find('\n'); offset != text.npos;
         offset = text.find('\n', offset + 1))
        text.insert(offset + 1, "        ");
    return text;
}

std::string format_shards(const campaign_results& all) {
    const auto missing = missing_shards(all);
    if (std::ranges::count(all.units, unit_end::not_run, &campaign_unit::end) != 0)
        return "not all units have run\n";
    if (missing.empty()) return "all shards are present\n";
    const auto listed = std::span(missing).first(std::min(missing.size(), shown_max));
    return std::to_string(all.shards.size()) + " of " + counted(all.shards[0].count, "shard") +
           ", missing " +
           joined_names(listed, [](const campaign_shard& each) { return to_text(each); }) +
           (listed.size() < missing.size() ? " and more" : "") + "\n";
}

/// Such a unit may have run only two of its trials.
std::string early_ends_text(const campaign_report& report) {
    const auto may_have_ended = [](const campaign_unit& it) {
        return it.failing != 0 && it.command.starts_with("explore") &&
               it.command.find("--keep-going") == std::string::npos;
    };
    if (report.baseline.empty() || std::ranges::none_of(report.all.units, may_have_ended))
        return "";
    return fields("not tried", {"the trials after a known failure, unless the campaign had "
                                "--continue; add --keep-going to its lines"});
}

/// Returns the first file that contains `id`.
const std::string& file_with(const campaign_report& report, const std::string& id) {
    for (const named_results& file : report.files) {
        if (std::ranges::count(file.results.found, id, &counterexample::id) != 0) return file.name;
    }
    return report.files.front().name;
}

std::string shortest_id(const std::string& file, const std::string& id) {
    const auto store = corpus::open(file, corpus::access::read);
    return store ? short_id(*store, id) : id;
}

}  // namespace

std::vector<const counterexample*> campaign_report::news() const {
    std::vector<const counterexample*> failing;
    for (const counterexample& each : all.found) {
        if (fails(each)) failing.push_back(&each);
    }
    std::sort(failing.begin(), failing.end(),
              [](const auto* left, const auto* right) { return is_simpler(*left, *right); });
    known_failures earlier = baseline;
    std::vector<const counterexample*> found;
    for (const counterexample* const each : failing) {
        if (is_among(earlier, *each)) continue;
        earlier.emplace(key_of(each->schedule, *each), needs_of(*each));
        found.push_back(each);
    }
    return found;
}

conclusion campaign_report::end() const {
    search_facts facts;
    for (const counterexample* const each : news()) {
        if (each->verdict == verdict::violated) ++facts.failures;
        if (each->verdict != verdict::violated) facts.doubt = each->violation;
    }
    // Earlier releases have called a unit with some inconclusive trials complete.
    for (const campaign_unit& each : all.units) {
        facts.add({.inconclusive = each.inconclusive,
                   .is_nondeterministic = each.end == unit_end::nondeterministic});
        if (each.end == unit_end::holds_on_base) ++facts.failures;
        if (each.end == unit_end::cut_short)
            facts.lack = bound_violation("cut short", each.command);
    }
    for (const search_sums& each : sums_of(all)) {
        if (each.not_run != 0) facts.lack = bound_violation("not run", each.search);
        if (each.has_tested_nothing()) facts.lack = bound_violation("no test ran", each.search);
    }
    if (!all.shards.empty()) facts.lack = bound_violation("shards are missing", "");
    return conclude(facts);
}

excuse_counts campaign_report::excuses() const {
    excuse_counts sum;
    for (const campaign_unit& each : all.units) sum.add(each.excuses);
    for (const counterexample& each : all.found) {
        if (fails(each) && is_among(baseline, each))
            sum.add(excused_trials{excuse::baseline, {"baseline"}, 1, each.schedule});
    }
    return sum;
}

int exit_code_of(const campaign_report& report) { return exit_code_of(report.end()); }

campaign_report read_report(const std::vector<std::string>& files) {
    campaign_report report;
    for (const std::string& file : files)
        report.files.push_back({file, value_or_throw(read_campaign_results(file))});
    report.all = value_or_throw(merged(report.files));
    return report;
}

known_failures failures_in(const session& invocation, const std::string& corpus_or_directory,
                           const std::vector<std::string>& results) {
    known_failures failures;
    for (stored_schedule& each : read_schedules(corpus_or_directory)) {
        if (!each.finding || each.finding->status == counterexample_status::fixed) continue;
        const failure_needs needs = needs_of(*each.finding);
        failures.emplace(key_of(each.schedule, *each.finding), needs);
        // An export has made the path of a cluster file relative to its own directory.
        auto& [name, parameters] = each.schedule.application;
        const auto app = find_application(invocation, name);
        const auto path = app ? parameters.find((*app)->file_parameter) : parameters.end();
        if (path == parameters.end()) continue;
        const std::string file = path_within(each.directory, path->second);
        for (const std::string& other : results) {
            path->second = path_from(std::filesystem::path(other).parent_path(), file);
            failures.emplace(key_of(each.schedule, *each.finding), needs);
        }
    }
    return failures;
}

std::string progress_in_words(const campaign_results& all) {
    std::string text = format_shards(all);
    for (const search_sums& sums : sums_of(all)) {
        std::string counts = grouped(sums.done) + " of " + counted(sums.units, "unit") + ", " +
                             counted(sums.trials, "trial") + ", " + grouped(sums.failing) +
                             " failing";
        if (sums.inconclusive != 0) counts += ", " + grouped(sums.inconclusive) + " inconclusive";
        if (sums.not_run != 0) counts += "; the same `campaign run` continues with the rest";
        if (sums.has_tested_nothing()) counts += "; each test was skipped, or no fault has acted";
        if (!sums.bound.empty()) counts += "; " + sums.bound;
        text += sums.search + "\n" + hanging("", counts, 4) + legible_lines(sums.sensitive);
        for (const campaign_unit& each :
             std::span(sums.open).first(std::min(sums.open.size(), shown_max)))
            text += "    " + each.command + ": " + indented_lines(each.note) + "\n";
        if (sums.open.size() > shown_max)
            text +=
                "    and " + grouped(sums.open.size() - shown_max) + " more, which --json has\n";
    }
    return text;
}

std::string news_in_words(const session& invocation, const campaign_report& report) {
    const auto found = report.news();
    const std::string qualifier =
        report.baseline.empty() && report.excuses().trials_of(excuse::baseline) == 0 ? "" : "new ";
    if (found.empty()) {
        const verdict end = report.end().verdict;
        const std::string but = end == verdict::violated
                                    ? "; a trial is " + std::string(holds_on_base_text)
                                    : ", but the campaign is inconclusive";
        return format_excuses(with_documents(invocation, report.excuses())) +
               early_ends_text(report) + "nothing " + qualifier + "found" +
               (end == verdict::holds ? "" : but) + "\n";
    }
    std::string text = format_excuses(excuse_reports(report.excuses())) + "found " +
                       grouped(found.size()) + " " + qualifier +
                       (found.size() == 1 ? "bug:\n" : "bugs:\n");
    for (const counterexample* each : std::span(found).first(std::min(found.size(), shown_max))) {
        const violation& problem = each->violation;
        const auto test = test_of(each->schedule);
        text += hanging("  " + shortest_id(file_with(report, each->id), each->id),
                        (test ? legible(test->second) : each->schedule.application.name) + "  " +
                            problem.property + ": " + problem.kind + ": " + problem.explanation,
                        8);
    }
    if (found.size() > shown_max) text += "  and " + grouped(found.size() - shown_max) + " more\n";
    const std::string& file = file_with(report, found.front()->id);
    const std::string id = shortest_id(file, found.front()->id);
    if (report.all.inputs.empty() || report.directory.empty())
        return text + replay_line(invocation, id, file);
    // The programs are found only from the directory of the campaign.
    const std::string corpus_file = as_operand(path_from(report.directory, file));
    return text + "replay: (" + legible_command({"cd", as_operand(report.directory)}) + " && " +
           legible_command({invocation.program, "replay", id, "--trace", "--corpus", corpus_file}) +
           ")\n";
}

std::vector<junit_case> test_cases_of(const session& invocation, const campaign_report& report) {
    using enum junit_case::result;
    std::vector<junit_case> cases;
    const auto add = [&](std::string name, junit_case::result outcome, std::string message,
                         std::string details) {
        cases.push_back({.name = std::move(name),
                         .application = "campaign",
                         .outcome = outcome,
                         .message = std::move(message),
                         .details = std::move(details)});
    };
    for (const counterexample* const each : report.news()) {
        const violation& problem = each->violation;
        const std::string& file = file_with(report, each->id);
        const auto test = test_of(each->schedule);
        add((test ? test->second : each->schedule.application.name) + " " +
                shortest_id(file, each->id),
            each->verdict == verdict::violated ? failed : skipped,
            problem.property + ": " + problem.kind,
            problem.explanation + "\n" + to_text(each->schedule) +
                replay_line(invocation, shortest_id(file, each->id), file));
    }
    for (const search_sums& sums : sums_of(report.all)) {
        for (const campaign_unit& each : sums.open)
            add(each.command, each.end == unit_end::cut_short ? skipped : failed,
                std::string(to_text(each.end)), each.note);
        const bool is_decided = sums.open.empty() && sums.inconclusive == 0 &&
                                sums.done == sums.units && !sums.has_tested_nothing();
        add(sums.search, is_decided ? passed : skipped, "inconclusive",
            counted(sums.trials, "trial") + "\n");
    }
    cases.back().output = format_excuses(with_documents(invocation, report.excuses()));
    return cases;
}

std::string json_of(const session& invocation, const campaign_report& report) {
    std::vector<std::string> missing;
    for (const campaign_shard& each : missing_shards(report.all)) missing.push_back(to_text(each));
    const campaign_summary summary{.campaign = report.all.campaign,
                                   .missing = missing,
                                   .searches = sums_of(report.all),
                                   .found = report.news(),
                                   .verdict = report.end().verdict,
                                   .excuses = with_documents(invocation, report.excuses())};
    return as_json(summary) + "\n";
}

}  // namespace partita::cli
