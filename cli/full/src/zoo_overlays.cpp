#include <algorithm>
#include <array>

#include <partita/runtime/overlay.hpp>

#include <cli/options/plan_options.hpp>
#include <cli/options/reproduction.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/outcome_text.hpp>
#include <cli/report/terminal.hpp>
#include <partita/text/json.hpp>
#include <partita/text/number.hpp>
#include <partita/workers/interruptions.hpp>
#include "zoo_hunt.hpp"

namespace partita::cli {
namespace {

enum class ending : std::uint8_t { silent, alarm, found, missed, cut_short, leak };

ending ending_of(const hunt& hunt) {
    if (hunt.done.leak) return ending::leak;
    if (hunt.found()) return hunt.bug == nullptr ? ending::alarm : ending::found;
    if (hunt.done.smallest) return ending::cut_short;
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
            "zoo --overlays: expected applications or bugs that are not about one overlay, "
            "and applications that have a variant without a bug");
    }
    return rows;
}

// ---- text output -------------------------------------------------------------------------------

constexpr std::size_t cell_columns = 14;

std::string text_of(const table_row& row, std::size_t name_columns) {
    std::string text = padded(row.line, name_columns);
    for (const hunt& each : row.cells) {
        std::string cell(word_of(ending_of(each)));
        text += padded(cell.append(" ").append(tenths(each.done.seconds)), cell_columns);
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
    const exploration& result = hunt.done;
    const ending kind = ending_of(hunt);
    if (kind == ending::leak) return "\n" + hunt.line + ":\n" + in_words(*result.leak);
    if (kind != ending::alarm && kind != ending::cut_short) return "";
    return "\n" + std::string(kind == ending::alarm ? "FALSE ALARM" : "bound hit") + " after " +
           counted(result.outcome.trials, "trial") + ":\n" + indented(result.smallest->smallest) +
           in_words(result.smallest->report.verdict, result.smallest->report.violation);
}

// ---- JSON output -------------------------------------------------------------------------------

std::string json_of(const hunt& hunt, const std::string& overlay) {
    json_object json;
    json.text("overlay", overlay).text("ending", word_of(ending_of(hunt)));
    json.number("trials", hunt.done.outcome.trials).real("seconds", hunt.done.seconds);
    if (hunt.done.smallest) {
        json.text("schedule", to_text(hunt.done.smallest->smallest));
        json.raw("violation", cli::json_of(hunt.done.smallest->report.violation));
    }
    return json.done();
}

std::string json_of(const table_row& row) {
    std::vector<std::string> cells;
    const std::vector<std::string> overlays = overlay_names();
    for (std::size_t index = 0; index < row.cells.size(); ++index)
        cells.push_back(json_of(row.cells[index], overlays[index]));
    json_object json;
    json.text("application", row.line).raw("overlays", json_array(cells));
    return json.done();
}

}  // namespace

int hunt_under_overlays(const zoo_arguments& args) {
    std::vector<table_row> rows = rows_of(args);
    std::size_t name_columns = 0;
    for (const table_row& each : rows) name_columns = std::max(name_columns, each.line.size() + 2);
    if (!args.json) print(heading(args, name_columns));
    std::array<std::size_t, 6> counts{};
    std::string details;
    std::vector<std::string> objects;
    const interruptions signal_guard;
    for (table_row& row : rows) {
        for (hunt& each : row.cells) {
            each.done = run(each, args);
            if (interruptions::came() != 0) break;
            ++counts.at(static_cast<std::size_t>(ending_of(each)));
            details += details_of(each);
        }
        if (interruptions::came() != 0) break;
        args.json ? objects.push_back(json_of(row)) : print(text_of(row, name_columns));
    }
    const auto count = [&](ending kind) { return counts.at(static_cast<std::size_t>(kind)); };
    const bool interrupted = interruptions::came() != 0;
    if (args.json) {
        json_object json;
        json.number("seed", args.seed).number("trials_max", args.trials_max());
        json.number("false_alarms", count(ending::alarm)).flag("interrupted", interrupted);
        print(json.raw("rows", json_array(objects)).done() + "\n");
    } else {
        print(details + (interrupted ? "interrupted; " : "") +
              "false alarms: " + std::to_string(count(ending::alarm)) + "\n");
    }
    if (count(ending::leak) != 0) return exit_code::nondeterministic;
    if (count(ending::alarm) != 0) return exit_code::violated;
    const bool all_done = !interrupted && count(ending::missed) + count(ending::cut_short) == 0;
    return all_done ? exit_code::holds : exit_code::inconclusive;
}

}  // namespace partita::cli
