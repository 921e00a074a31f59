#include <algorithm>
#include <array>

#include <partita/runtime/overlay.hpp>

#include <cli/options/plan_options.hpp>
#include <cli/options/reproduction.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/outcome_text.hpp>
#include <cli/report/terminal.hpp>
#include <partita/text/number.hpp>
#include <partita/workers/interruptions.hpp>
#include "zoo_hunt.hpp"

namespace partita::cli {
namespace {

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
        return std::find(args.names.begin(), args.names.end(), name) != args.names.end();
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

// ---- text output -------------------------------------------------------------------------------

constexpr std::size_t cell_columns = 14;

std::string text_of(const table_row& row, std::size_t name_columns) {
    std::string text = padded(row.line, name_columns);
    for (const hunt& each : row.cells) {
        std::string cell(word_of(ending_of(each)));
        text += padded(cell.append(" ").append(tenths(each.result.seconds)), cell_columns);
    }
    text.erase(text.find_last_not_of(' ') + 1);
    return text + "\n";
}

std::string heading(const zoo_arguments& args, std::size_t name_columns) {
    std::string text = "at most " + counted(args.trials_max(), "trial") + " each, seed " +
                       std::to_string(args.seed) + "; times in seconds\n" +
                       padded("", name_columns);
    for (const std::string& each : overlay_names()) text += padded(each, cell_columns);
    text.erase(text.find_last_not_of(' ') + 1);
    return text + "\n";
}

/// Details printed below the table.
std::string details_of(const hunt& hunt) {
    const exploration& result = hunt.result;
    const ending kind = ending_of(hunt);
    if (kind == ending::leak) return "\n" + hunt.line + ":\n" + in_words(*result.leak);
    if (kind != ending::alarm && kind != ending::cut_short) return "";
    return "\n" + std::string(kind == ending::alarm ? "FALSE ALARM" : "bound hit") + " after " +
           counted(result.outcome.trials, "trial") + ":\n" + indented(result.smallest->smallest) +
           format_verdict(result.smallest->report.verdict, result.smallest->report.violation);
}

// ---- JSON output -------------------------------------------------------------------------------

struct cell_finding : shrunk_fields {};
PARTITA_PARTIAL_MESSAGE(cell_finding, schedule, violation)

struct cell_report {
    const hunt& search;
    std::string overlay = search.line.substr(search.line.rfind('=') + 1);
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

}  // namespace

int hunt_under_overlays(const zoo_arguments& args) {
    std::vector<table_row> rows = rows_of(args);
    std::size_t name_columns = 0;
    for (const table_row& each : rows) name_columns = std::max(name_columns, each.line.size() + 2);
    if (!args.json) print(heading(args, name_columns));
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
        if (!args.json) print(text_of(row, name_columns));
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

}  // namespace partita::cli
