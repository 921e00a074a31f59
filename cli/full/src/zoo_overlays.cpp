#include <algorithm>
#include <array>

#include <partita/runtime/overlay.hpp>

#include <partita/options/plan_options.hpp>
#include <partita/options/reproduction.hpp>
#include <partita/report/failure.hpp>
#include <partita/report/outcome_text.hpp>
#include <partita/report/terminal.hpp>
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

std::string_view word_of(ending how) {
    constexpr std::array<std::string_view, 6> words{"silent", "ALARM", "found",
                                                    "MISSED", "bound", "LEAK"};
    return words.at(static_cast<std::size_t>(how));
}

/// One application, or one bug, under every overlay that there is.
struct table_row {
    std::string line;  ///< without the overlay
    std::vector<hunt> cells;
};

/// Correct variants, and bugs that are named themselves; but not where an overlay is what is
/// tested, and part of the line. Throws failure when nothing is left.
std::vector<table_row> rows_of(const zoo_arguments& given) {
    std::vector<table_row> rows;
    const auto asked = [&](std::string_view name) {
        return std::find(given.names.begin(), given.names.end(), name) != given.names.end();
    };
    for (const hunt& each : hunts_of(given.names)) {
        if (each.bug != nullptr && !asked(each.bug->id) && !asked(each.bug->name)) continue;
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

// ---- for people --------------------------------------------------------------------------------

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

std::string heading(const zoo_arguments& given, std::size_t name_columns) {
    std::string text = "at most " + counted(given.trials_max(), "trial") + " each, seed " +
                       std::to_string(given.seed) + "; times in seconds\n" +
                       padded("", name_columns);
    for (const std::string& each : overlay_names()) text += padded(each, cell_columns);
    text.erase(text.find_last_not_of(' ') + 1);
    return text + "\n";
}

/// What is to be looked at, below the table.
std::string details_of(const hunt& hunt) {
    const exploration& done = hunt.done;
    const ending how = ending_of(hunt);
    if (how == ending::leak) return "\n" + hunt.line + ":\n" + in_words(*done.leak);
    if (how != ending::alarm && how != ending::cut_short) return "";
    return "\n" + std::string(how == ending::alarm ? "FALSE ALARM" : "bound hit") + " after " +
           counted(done.outcome.trials, "trial") + ":\n" + indented(done.smallest->smallest) +
           in_words(done.smallest->report.verdict, done.smallest->report.violation);
}

// ---- for programs ------------------------------------------------------------------------------

std::string json_of(const hunt& hunt, const std::string& overlay) {
    json_object made;
    made.text("overlay", overlay).text("ending", word_of(ending_of(hunt)));
    made.number("trials", hunt.done.outcome.trials).real("seconds", hunt.done.seconds);
    if (hunt.done.smallest) {
        made.text("schedule", to_text(hunt.done.smallest->smallest));
        made.raw("violation", cli::json_of(hunt.done.smallest->report.violation));
    }
    return made.done();
}

std::string json_of(const table_row& row) {
    std::vector<std::string> cells;
    const std::vector<std::string> overlays = overlay_names();
    for (std::size_t at = 0; at < row.cells.size(); ++at)
        cells.push_back(json_of(row.cells[at], overlays[at]));
    json_object made;
    made.text("application", row.line).raw("overlays", json_array(cells));
    return made.done();
}

}  // namespace

int hunt_under_overlays(const zoo_arguments& given) {
    std::vector<table_row> rows = rows_of(given);
    std::size_t name_columns = 0;
    for (const table_row& each : rows) name_columns = std::max(name_columns, each.line.size() + 2);
    if (!given.json) print(heading(given, name_columns));
    std::array<std::size_t, 6> how_many{};
    std::string details;
    std::vector<std::string> told;
    const interruptions taken_down;
    for (table_row& row : rows) {
        for (hunt& each : row.cells) {
            each.done = run(each, given);
            if (interruptions::came() != 0) break;
            ++how_many.at(static_cast<std::size_t>(ending_of(each)));
            details += details_of(each);
        }
        if (interruptions::came() != 0) break;
        given.json ? told.push_back(json_of(row)) : print(text_of(row, name_columns));
    }
    const auto count = [&](ending how) { return how_many.at(static_cast<std::size_t>(how)); };
    const bool interrupted = interruptions::came() != 0;
    if (given.json) {
        json_object made;
        made.number("seed", given.seed).number("trials_max", given.trials_max());
        made.number("false_alarms", count(ending::alarm)).flag("interrupted", interrupted);
        print(made.raw("rows", json_array(told)).done() + "\n");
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
