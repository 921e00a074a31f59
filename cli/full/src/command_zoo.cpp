#include <algorithm>
#include <optional>

#include <partita/schedules/codec.hpp>

#include <cli/options/plan_options.hpp>
#include <cli/options/reproduction.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/outcome_text.hpp>
#include <cli/report/terminal.hpp>
#include <partita/text/number.hpp>
#include <partita/workers/interruptions.hpp>
#include "stock_commands.hpp"
#include "zoo_hunt.hpp"

namespace partita::cli {
namespace {

// ---- results -----------------------------------------------------------------------------------

std::string text_of(const hunt& hunt) {
    const exploration& result = hunt.result;
    const std::string trials =
        counted(result.outcome.trials, "trial") + ", " + tenths(result.seconds) + " s";
    if (result.leak) return "  " + hunt.line + ":\n" + in_words(*result.leak);
    if (hunt.bug == nullptr) {
        const std::string head = "  " + padded("correct", 9) + padded(hunt.line, 36);
        if (!result.smallest) return wrapped(head + "silent in " + trials, 11);
        return head + (hunt.found() ? "FALSE ALARM" : "bound hit") + " after " + trials + ":\n" +
               indented(result.smallest->smallest) +
               format_verdict(result.smallest->report.verdict, result.smallest->report.violation);
    }
    const std::string head = "  " + padded(hunt.bug->id, 9) + padded(hunt.bug->name, 36);
    if (hunt.found()) {
        return head + "found after " + trials + "\n" +
               fields("", {"shrunk in " + tenths(result.shrink_seconds) + " s to size " +
                           grouped(hunt.size()) + ", known " + grouped(hunt.known_size())});
    }
    return head + (result.smallest ? "bound hit after " : "NOT FOUND in ") + trials + "\n";
}

struct bug_report : planted_bug {
    const hunt& search;
    bool found = search.found();
    std::size_t known_size = search.known_size();
};
PARTITA_PARTIAL_MESSAGE(bug_report, id, name, about, provenance, found, known_size)

struct shrunk_report : shrunk_fields {
    const hunt& search;
    std::optional<double> shrink_ratio =
        search.bug != nullptr ? std::optional(search.ratio()) : std::nullopt;
};
PARTITA_PARTIAL_MESSAGE(shrunk_report, size, shrink_ratio, verdict, violation, schedule)

struct hunt_report : exploration {
    const hunt& search;
    std::string application = search.line;
    std::uint64_t trials = outcome.trials;
    flattened<bug_report> bug{report_on<bug_report>(search.bug, search)};
    std::optional<bool> silent = only_if(search.bug == nullptr, !smallest && !leak);
    std::optional<cli::nondeterminism> nondeterminism = leak;
    flattened<shrunk_report> shrunk{
        report_on<shrunk_report>(report_on<shrunk_fields>(search.result.smallest), search)};
};
PARTITA_PARTIAL_MESSAGE(hunt_report, application, trials, bug, silent, nondeterminism, shrunk,
                        seconds, shrink_seconds)

struct zoo_report {
    std::uint64_t seed = 0;
    std::uint64_t trials_max = 0;
    std::size_t total = 0;
    std::size_t found = 0;
    std::size_t false_alarms = 0;
    std::size_t leaks = 0;      ///< searches that detected nondeterminism
    std::size_t cut_short = 0;  ///< searches of correct variants that a bound ended
    double median_shrink_ratio = 0;
    bool interrupted = interruptions::came() != 0;
    std::vector<hunt_report> bugs{};
    std::vector<hunt_report> correct{};
};
PARTITA_PARTIAL_MESSAGE(zoo_report, found, total, median_shrink_ratio, false_alarms, cut_short,
                        interrupted, seed, trials_max, bugs, correct)

zoo_report sum_of(const std::vector<hunt>& all, const zoo_arguments& args) {
    zoo_report result{.seed = args.seed, .trials_max = args.trials_max()};
    std::vector<double> ratios;
    for (const hunt& each : all) {
        (each.bug != nullptr ? result.bugs : result.correct).push_back({each.result, each});
        result.leaks += each.result.leak ? 1 : 0;
        if (each.bug == nullptr) {
            result.false_alarms += each.found() ? 1 : 0;
            result.cut_short += each.result.smallest && !each.found() ? 1 : 0;
            continue;
        }
        ++result.total;
        if (!each.found()) continue;
        ++result.found;
        ratios.push_back(each.ratio());
    }
    std::sort(ratios.begin(), ratios.end());
    if (!ratios.empty()) {
        const std::size_t half = ratios.size() / 2;
        result.median_shrink_ratio =
            ratios.size() % 2 == 1 ? ratios[half] : (ratios[half - 1] + ratios[half]) / 2;
    }
    return result;
}

std::string format_totals(const zoo_report& sum) {
    std::string text = "found " + std::to_string(sum.found) + " of " + std::to_string(sum.total);
    if (sum.found != 0) {
        text +=
            ", shrunk to " + tenths(sum.median_shrink_ratio) + " times the known minimum (median)";
    }
    text += "; false alarms: " + std::to_string(sum.false_alarms);
    if (sum.cut_short != 0) text += "; stopped by a bound: " + std::to_string(sum.cut_short);
    return text + "\n";
}

int hunt_all(const zoo_arguments& args) {
    std::vector<hunt> wanted = hunts_of(args.names);
    std::vector<hunt> all;
    const bug_family* family = nullptr;
    const interruptions signal_guard;
    for (hunt& each : wanted) {
        if (each.family != family && !args.json) {
            print(each.family->application.name + ": at most " +
                  counted(args.trials_max(), "trial") + " each, seed " + std::to_string(args.seed) +
                  "\n" + fields("  faults", bound_lines(each.family->plan)));
        }
        family = each.family;
        each.result = run(each, args);
        const bool interrupted = interruptions::came() != 0;
        if (interrupted && !each.found()) break;
        if (!args.json) print(text_of(each));
        all.push_back(std::move(each));
        if (interrupted) break;
    }
    const zoo_report sum = sum_of(all, args);
    if (sum.interrupted && !args.json) {
        print("interrupted: " + std::to_string(all.size()) + " of " +
              std::to_string(wanted.size()) + " searches done\n");
    }
    print(args.json ? as_json(sum) + "\n" : format_totals(sum));
    if (interruptions::came() != 0) return exit_code::inconclusive;
    if (sum.leaks != 0) return exit_code::nondeterministic;
    if (sum.false_alarms != 0) return exit_code::violated;
    const bool all_done = sum.found == sum.total && sum.cut_short == 0;
    return all_done ? exit_code::holds : exit_code::inconclusive;
}

struct catalogue_entry : planted_bug {
    std::string application;
};
PARTITA_PARTIAL_MESSAGE(catalogue_entry, application, id, name, about, provenance, schedule)

int list_as_json(const zoo_arguments& args) {
    std::vector<catalogue_entry> entries;
    for (const hunt& each : hunts_of(args.names)) {
        if (each.bug != nullptr) entries.push_back({*each.bug, each.line});
    }
    print_json(entries);
    return exit_code::holds;
}

int list_bugs(const zoo_arguments& args) {
    for (const hunt& each : hunts_of(args.names)) {
        if (each.bug == nullptr) continue;
        print(padded(each.bug->id, 6) + each.line + "\n" +
              hanging("", std::string(each.bug->about), 6) +
              hanging("", "(" + std::string(each.bug->provenance) + ")", 6));
    }
    return exit_code::holds;
}

int show(const zoo_arguments& args) {
    const std::vector<hunt> all = hunts_of(args.names);
    for (const hunt& each : all) {
        if (each.bug == nullptr) continue;
        if (each.bug != all.front().bug) print("\n");
        std::string text = "# ";
        text.append(each.bug->id).append(": ").append(each.bug->about).append("\n");
        print(text.append(each.bug->schedule));
    }
    return exit_code::holds;
}

int run_zoo(const zoo_arguments& args) {
    if (args.list || args.show) return print_catalogue(args);
    return args.overlays ? hunt_under_overlays(args) : hunt_all(args);
}

}  // namespace

/// Only the stock program has a zoo.
void add_zoo(declaration& parser, session& invocation) {
    const bool stock = std::all_of(zoo().begin(), zoo().end(), [&](const bug_family& family) {
        return std::any_of(
            invocation.applications.begin(), invocation.applications.end(),
            [&](const application& each) { return each.name == family.application.name; });
    });
    if (!stock) return;
    declaration command = parser.sub("zoo", "Search for the bugs planted in the stock applications",
                                     "kv --trials 10000 --seed 1");
    auto& args = command.runs<zoo_arguments>(invocation, run_zoo);
    command.words({"BUG", "", "An application, an id or a name (all)"}, args.names);
    command.number({"--trials", "N", "At most N trials per search (10000; with --overlays 1000)"},
                   {1, UINT64_MAX}, args.trials);
    command.number({"--seed", "S", "Seed that makes the search repeatable (1)"}, {}, args.seed);
    declare(command, args.workers, true);
    declare_progress(command, args.progress);
    command.toggle("--overlays",
                   "Search the correct variants and the named bugs under every overlay",
                   args.overlays);
    command.toggle("--list", "Print the catalogue", args.list);
    command.toggle("--show", "Print the smallest known schedules", args.show);
    command.toggle("--json", "Print JSON", args.json);
}

}  // namespace partita::cli
