#include <algorithm>
#include <array>
#include <optional>

#include <partita/applications/zoo.hpp>
#include <partita/runtime/overlay.hpp>
#include <partita/schedules/codec.hpp>

#include <cli/full/full_parts.hpp>
#include <cli/options/plan_options.hpp>
#include <cli/options/reproduction.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/replay_text.hpp>
#include <cli/report/terminal.hpp>
#include <engine/searching/exploration.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/violation_kinds.hpp>
#include <partita/workers/interruptions.hpp>

namespace partita::cli {
namespace {

struct zoo_arguments {
    std::vector<std::string> names;
    worker_options workers;
    std::uint64_t seed = 1;
    std::optional<std::uint64_t> trials;
    std::string progress;
    bool overlays = false;
    bool list = false;
    bool show = false;
    bool json = false;

    /// Trials per hunt. The default is lower with --overlays, which runs many hunts.
    [[nodiscard]] std::uint64_t trials_max() const {
        return trials.value_or(overlays ? 1'000 : 10'000);
    }
};

/// One search, for a planted bug or in a correct variant.
struct hunt {
    const bug_family* family = nullptr;
    const planted_bug* bug = nullptr;  ///< null for a correct variant
    std::string line;                  ///< `raft nodes=3 bug=vote-in-memory`
    exploration result{};

    [[nodiscard]] bool found() const {
        return result.smallest && result.smallest->report.verdict == verdict::violated;
    }
    [[nodiscard]] std::size_t size() const { return size_of(result.smallest->smallest); }
    [[nodiscard]] std::size_t known_size() const { return size_of(least_schedule(*bug)); }
    /// Found size over known size. A size of 0 counts as 1.
    [[nodiscard]] double ratio() const {
        const auto counted = [](std::size_t steps) {
            return steps == 0 ? 1.0 : static_cast<double>(steps);
        };
        return counted(size()) / counted(known_size());
    }
};

std::string tenths(double value) { return with_decimals(value, 1); }

/// The base of the reports on a hunt that found a schedule.
struct shrunk_fields {
    const shrink_outcome& shrunk;
    std::size_t size = size_of(shrunk.smallest);
    partita::verdict verdict = shrunk.report.verdict;
    nullable<partita::violation> violation{shrunk.report.violation};
    std::string schedule = to_text(shrunk.smallest);
};

std::string line_of(const planted_bug& bug) {
    const std::string_view first = bug.schedule.substr(0, bug.schedule.find('\n'));
    return std::string(first.substr(first.find(' ') + 1));
}

/// Selects hunts by application, bug name or id. Naming only a bug selects no correct variant.
/// Throws failure for an unknown name.
std::vector<hunt> hunts_of(const std::vector<std::string>& names) {
    std::vector<std::string> unknown = names;
    const auto is_named = [&](std::string_view name) {
        std::erase(unknown, name);
        return names.empty() || std::ranges::count(names, name) != 0;
    };
    std::vector<hunt> all;
    for (const bug_family& family : zoo()) {
        const bool is_whole = is_named(family.application.name);
        for (const planted_bug& bug : family.bugs) {
            const bool by_id = is_named(bug.id);
            if (is_named(bug.name) || by_id || is_whole)
                all.push_back({&family, &bug, line_of(bug)});
        }
        if (!is_whole) continue;
        for (const std::string& line : family.correct) all.push_back({&family, nullptr, line});
    }
    if (unknown.empty()) return all;
    throw failure("zoo " + unknown.front() +
                  ": no such bug: expected an application, an id or a name of `zoo --list`");
}

exploration run(const hunt& target, const zoo_arguments& args) {
    const schedule base = value_or_throw(parse_schedule("app " + target.line + "\n", "zoo"));
    const fault_plan plan = plan_of(*target.family, base.application);
    explore_options options;
    options.seed = args.seed;
    options.trials_max = args.trials_max();
    const subject system{.app = target.family->application, .base = base, .words = {}};
    progress_bar bar(args.progress);
    exploration result =
        search_at_random({.target = system,
                          .plan = plan,
                          .isolation = isolation_of(args.workers),
                          .on_progress = [&](const progress& it) { bar.show(it); }},
                         {.draws = options});
    // A search goes on after a bound, but a variant that reaches one is not silent.
    const auto& first = result.outcome.first_inconclusive;
    if (!result.smallest && first && first->second.violation &&
        is_at_bound(*first->second.violation))
        result.smallest = shrink_outcome{first->first, first->second, 0, false};
    return result;
}

// ---- one search per bug ------------------------------------------------------------------------

/// Formats a schedule that should not have been found, or that reached a bound.
std::string format_alarm(const hunt& hunt, const std::string& effort) {
    const shrink_outcome& shrunk = *hunt.result.smallest;
    return (hunt.found() ? "FALSE ALARM after " : "bound hit after ") + effort + ":\n" +
           indented(shrunk.smallest) +
           format_verdict(shrunk.report.verdict, shrunk.report.violation);
}

std::string text_of(const hunt& hunt) {
    const exploration& result = hunt.result;
    const std::string trials =
        counted(result.outcome.trials, "trial") + ", " + tenths(result.seconds) + " s";
    if (result.leak) return "  " + hunt.line + ":\n" + in_words(*result.leak);
    if (hunt.bug == nullptr) {
        const std::string head = "  " + padded("correct", 9) + padded(hunt.line, 36);
        if (!result.smallest) return wrapped(head + "silent in " + trials, 11);
        return head + format_alarm(hunt, trials);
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
    std::size_t cut_short = 0;  ///< searches of correct variants that reached a bound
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

// ---- --overlays --------------------------------------------------------------------------------

enum class ending : std::uint8_t { silent, alarm, found, missed, cut_short, leak };

ending ending_of(const hunt& hunt) {
    if (hunt.result.leak) return ending::leak;
    if (hunt.found()) return hunt.bug == nullptr ? ending::alarm : ending::found;
    if (hunt.result.smallest) return ending::cut_short;
    return hunt.bug == nullptr ? ending::silent : ending::missed;
}

std::string_view word_of(ending kind) {
    constexpr std::array<std::string_view, 6> words{"silent", "ALARM", "found",
                                                    "MISSED", "bound", "LEAK"};
    return words.at(static_cast<std::size_t>(kind));
}

/// One application or bug under every overlay.
struct table_row {
    std::string line;  ///< without the overlay
    std::vector<hunt> cells;
};

/// Selects correct variants and explicitly named bugs, except those that specify an overlay. Throws
/// failure if none remain.
std::vector<table_row> rows_of(const zoo_arguments& args) {
    std::vector<table_row> rows;
    const auto is_named = [&](std::string_view name) {
        return std::ranges::count(args.names, name) != 0;
    };
    for (const hunt& each : hunts_of(args.names)) {
        if (each.bug != nullptr && !is_named(each.bug->id) && !is_named(each.bug->name)) continue;
        if (each.line.find(" overlay=") != std::string::npos) continue;
        table_row& row = rows.emplace_back(table_row{each.line, {}});
        for (const std::string& overlay : overlay_names()) {
            row.cells.push_back(each);
            row.cells.back().line += " overlay=" + overlay;
        }
    }
    if (rows.empty()) {
        throw failure(
            "zoo --overlays: expected a bug, or an application with a correct variant, that does "
            "not require a specific overlay");
    }
    return rows;
}

std::string overlay_of(const hunt& hunt) { return hunt.line.substr(hunt.line.rfind('=') + 1); }

std::string text_of(const table_row& row) {
    std::string text = wrapped(row.line);
    for (const hunt& each : row.cells) {
        text += "  " + padded(overlay_of(each), 16) + padded(word_of(ending_of(each)), 8) +
                tenths(each.result.seconds) + " s\n";
    }
    return text;
}

/// Details printed after all rows.
std::string details_of(const hunt& hunt) {
    const exploration& result = hunt.result;
    const ending kind = ending_of(hunt);
    if (kind == ending::leak) return "\n" + hunt.line + ":\n" + in_words(*result.leak);
    if (kind != ending::alarm && kind != ending::cut_short) return "";
    return "\n" + format_alarm(hunt, counted(result.outcome.trials, "trial"));
}

struct cell_finding : shrunk_fields {};
PARTITA_PARTIAL_MESSAGE(cell_finding, schedule, violation)

struct cell_report {
    const hunt& search;
    std::string overlay = overlay_of(search);
    std::string_view ending = word_of(ending_of(search));
    std::uint64_t trials = search.result.outcome.trials;
    double seconds = search.result.seconds;
    flattened<cell_finding> finding{
        report_on<cell_finding>(report_on<shrunk_fields>(search.result.smallest))};
};
PARTITA_PARTIAL_MESSAGE(cell_report, overlay, ending, trials, seconds, finding)

struct overlays_row {
    std::string application;
    std::vector<cell_report> overlays;
};
PARTITA_MESSAGE(overlays_row, application, overlays)

struct overlays_report {
    std::uint64_t seed = 0;
    std::uint64_t trials_max = 0;
    std::size_t false_alarms = 0;
    bool interrupted = false;
    std::vector<overlays_row> rows{};
};
PARTITA_MESSAGE(overlays_report, seed, trials_max, false_alarms, interrupted, rows)

/// Runs the hunts under each overlay, prints the results and returns the exit code.
int hunt_under_overlays(const zoo_arguments& args) {
    std::vector<table_row> rows = rows_of(args);
    if (!args.json) {
        print("at most " + counted(args.trials_max(), "trial") + " each, seed " +
              std::to_string(args.seed) + "\n");
    }
    std::array<std::size_t, 6> counts{};
    std::string details;
    overlays_report report{.seed = args.seed, .trials_max = args.trials_max()};
    const interruptions signal_guard;
    for (table_row& row : rows) {
        for (hunt& each : row.cells) {
            each.result = run(each, args);
            if (interruptions::came() != 0) break;
            ++counts.at(static_cast<std::size_t>(ending_of(each)));
            details += details_of(each);
        }
        if (interruptions::came() != 0) break;
        report.rows.push_back({row.line, reports_on<cell_report>(row.cells)});
        if (!args.json) print(text_of(row));
    }
    const auto count = [&](ending kind) { return counts.at(static_cast<std::size_t>(kind)); };
    report.interrupted = interruptions::came() != 0;
    report.false_alarms = count(ending::alarm);
    if (report.interrupted) details += "interrupted; ";
    details += "false alarms: " + grouped(report.false_alarms);
    print((args.json ? as_json(report) : details) + "\n");
    if (count(ending::leak) != 0) return exit_code::nondeterministic;
    if (count(ending::alarm) != 0) return exit_code::violated;
    const bool all_done =
        !report.interrupted && count(ending::missed) + count(ending::cut_short) == 0;
    return all_done ? exit_code::holds : exit_code::inconclusive;
}

// ---- --list, --show ----------------------------------------------------------------------------

struct catalogue_entry : planted_bug {
    std::string application;
};
PARTITA_PARTIAL_MESSAGE(catalogue_entry, application, id, name, about, provenance, schedule)

int print_catalogue(const zoo_arguments& args) {
    std::vector<catalogue_entry> entries;
    for (const hunt& each : hunts_of(args.names)) {
        if (each.bug != nullptr) entries.push_back({*each.bug, each.line});
    }
    const auto summary = [](const catalogue_entry& it) {
        return hanging(std::string(it.id), it.application, 6) +
               hanging("", std::string(it.about), 6) +
               hanging("", "(" + std::string(it.provenance) + ")", 6);
    };
    const auto schedule_text = [](const catalogue_entry& it) {
        return "# " + std::string(it.id) + ": " + std::string(it.about) + "\n" +
               std::string(it.schedule);
    };
    if (args.json) {
        print_json(entries);
    } else {
        print(args.list ? joined_names(entries, summary, "")
                        : joined_names(entries, schedule_text, "\n"));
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
    for (const bug_family& family : zoo()) {
        if (!find_application(invocation, family.application.name)) return;
    }
    declaration command = parser.sub("zoo", "Search for the bugs planted in the stock applications",
                                     "kv --trials 10000 --seed 1");
    auto& args = command.runs<zoo_arguments>(invocation, run_zoo);
    command.words({"BUG", "", "An application, an id or a name (default: all)"}, args.names);
    command.number(
        {"--trials", "N", "At most N trials per search (default: 10000; with --overlays 1000)"},
        {1, UINT64_MAX}, args.trials);
    command.number({"--seed", "S", "Seed that makes the search repeatable (default: 1)"}, {},
                   args.seed);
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
