#include <cli/report/progress_bar.hpp>

#include <unistd.h>
#include <algorithm>
#include <cmath>
#include <iostream>
#include <optional>
#include <utility>

#include <cli/report/terminal.hpp>
#include <engine/wording/json_report.hpp>

namespace partita::cli {
namespace {

constexpr std::chrono::milliseconds refresh{200};
constexpr std::size_t bar_width = 24;

std::string bar(const progress& status) {
    const double part = static_cast<double>(status.trials) /
                        static_cast<double>(std::max<std::uint64_t>(*status.trials_total, 1));
    const auto filled = static_cast<std::size_t>(std::clamp(part, 0.0, 1.0) * bar_width);
    return "[" + std::string(filled, '#') + std::string(bar_width - filled, ' ') + "] ";
}

/// Only a search of programs counts these.
bool has_effort(const progress& status) { return status.operations + status.faults != 0; }

/// The fields that only a search in order of deviations reports.
struct depth_report : progress {};
PARTITA_PARTIAL_MESSAGE(depth_report, deviations_completed, deviations_next, deviations_next_tried)

struct progress_report : progress {
    double seconds = 0;
    double trials_per_second = seconds > 0 ? static_cast<double>(trials) / seconds : 0;
    flattened<depth_report> depth{
        report_on<depth_report>(deviations_next + deviations_completed != 0 ? this : nullptr)};
    std::optional<std::uint64_t> operations = only_if(has_effort(*this), progress::operations);
    std::optional<std::uint64_t> faults = only_if(has_effort(*this), progress::faults);
    std::optional<std::uint64_t> shrink_trials =
        only_if(progress::shrink_trials != 0, progress::shrink_trials);
    std::optional<double> seconds_left =
        only_if(trials_per_second > 0 && trials_total >= trials,
                seconds_for(trials_total.value_or(trials) - trials));

    [[nodiscard]] double seconds_for(std::uint64_t count) const {
        return static_cast<double>(count) / trials_per_second;
    }
};
PARTITA_PARTIAL_MESSAGE(progress_report, trials, failing, decisions, seconds, trials_per_second,
                        depth, trials_total, seconds_left, operations, faults, shrink_trials)

constexpr double long_search = 10;  // seconds
constexpr std::uint64_t trials_for_rate = 100;

}  // namespace

std::string rough_duration(double seconds) {
    struct unit {
        double seconds;
        double least;
        const char* name;
    };
    constexpr unit units[] = {
        {86'400, 172'800, " days"}, {3'600, 7'200, " h"}, {60, 120, " min"}, {1, 1, " s"}};
    for (const unit& each : units) {
        if (seconds >= each.least)
            return grouped(static_cast<std::uint64_t>(std::round(seconds / each.seconds))) +
                   each.name;
    }
    return grouped(static_cast<std::uint64_t>(std::round(seconds * 1'000))) + " ms";
}

/// `2 deviations: all tried after 12 s, 3 failing`, then `3 deviations: about 45,000 schedules,
/// 2 min` in a second line.
static std::string completed_lines(const progress_report& status) {
    std::string line = counted(status.deviations_completed, "deviation") + ": all tried after " +
                       rough_duration(status.seconds) + ", " + grouped(status.failing) + " failing";
    if (status.deviations_next == 0) return line;
    return line + "\n" + counted(status.deviations_completed + 1, "deviation") + ": about " +
           grouped(status.deviations_next) + " schedules, " +
           rough_duration(status.seconds_for(status.deviations_next));
}

/// `96 trials, 4,608 operations, 131 faults`. Its budget of time usually ends the search
/// before its number of trials does.
static std::string effort_text(const progress& status) {
    return counted(status.trials, "trial") + ", " +
           (status.operations == 0 ? "" : counted(status.operations, "operation") + ", ") +
           counted(status.faults, "fault");
}

static std::string shrink_text(const progress& status) {
    return "shrinking, " + counted(status.shrink_trials, "trial") + " so far";
}

/// `[##### ] 45,000 of 262,144 trials, 12 failing, depth 3, 81,000/s, 3 s left`. The depth is the
/// number of decisions in the current schedules.
static std::string progress_line(const progress_report& status, std::size_t columns_max) {
    if (status.shrink_trials || has_effort(status)) {
        const std::string text = status.shrink_trials ? shrink_text(status) : effort_text(status);
        return (rough_duration(status.seconds) + ": " + text).substr(0, columns_max);
    }
    std::string line = status.trials_total ? bar(status) : "";
    line += grouped(status.trials);
    if (status.trials_total) line += " of " + grouped(*status.trials_total);
    line += " trials, " + grouped(status.failing) + " failing";
    if (status.decisions != 0) line += ", depth " + std::to_string(status.decisions);
    if (!status.trials_total && status.deviations_next > status.deviations_next_tried) {
        const double part = static_cast<double>(status.deviations_next_tried) /
                            static_cast<double>(status.deviations_next);
        line += " (" + std::to_string(static_cast<int>(100 * part)) + " %)";
    }
    line += ", " + grouped(static_cast<std::uint64_t>(status.trials_per_second)) + "/s";
    if (const auto left = status.seconds_left) line += ", " + rough_duration(*left) + " left";
    line.resize(std::min(line.size(), columns_max));
    return line;
}

// A short search needs no progress line, but a JSON consumer needs to see that it started.
progress_bar::progress_bar(std::string_view form, clock::duration patience)
    : as_json_(form == progress_json_form),
      as_line_(form == progress_line_form),
      is_enabled_(as_json_ || (form != progress_no_form && errors_on_terminal())),
      begin_(clock::now()),
      due_(as_json_ ? begin_ : begin_ + refresh),
      announcement_due_(begin_ + patience) {}

progress_bar::~progress_bar() {
    if (drawn_) std::cerr << "\r\x1b[K" << std::flush;
}

void progress_bar::show_completed(const progress& status) {
    completed_ = status.deviations_completed;
    if (as_json_) due_ = begin_;
    const progress_report report{status, seconds()};
    const double end = report.seconds + report.seconds_for(status.deviations_next);
    if (!as_line_ || status.trials < trials_for_rate || end < long_search) return;
    if (std::exchange(drawn_, false)) std::cerr << "\r\x1b[K" << std::flush;
    complain(completed_lines(report));
}

void progress_bar::show(const progress& status) {
    if (status.deviations_completed > completed_) show_completed(status);
    if (has_effort(status)) log(effort_text(status));
    last_ = status;
    draw(status);
}

void progress_bar::show_shrink(std::uint64_t trials) {
    last_.shrink_trials = trials;
    last_.failing = std::max<std::uint64_t>(last_.failing, 1);
    announce_if_due();
    log(shrink_text(last_));
    draw(last_);
}

void progress_bar::announce(const std::string& text) {
    if (!as_line_) return;
    announcement_ = text;
    announce_if_due();
}

void progress_bar::announce_if_due() {
    if (announcement_.empty() || clock::now() < announcement_due_) return;
    if (std::exchange(drawn_, false)) std::cerr << "\r\x1b[K" << std::flush;
    complain(std::exchange(announcement_, {}));
}

void progress_bar::draw(const progress& status) {
    if (!is_enabled_ || clock::now() < due_) return;
    due_ = clock::now() + refresh;
    const progress_report report{status, seconds()};
    if (as_json_) return complain(as_json(report));
    drawn_ = true;
    std::cerr << '\r' << progress_line(report, columns_of(STDERR_FILENO, 80) - 1) << "\x1b[K"
              << std::flush;
}

void progress_bar::log(const std::string& text) {
    if (!as_line_ || is_enabled_ || seconds() < long_search * (lines_printed_ + 1)) return;
    lines_printed_ = static_cast<std::uint32_t>(seconds() / long_search);
    complain(rough_duration(seconds()) + ": " + text);
}

double progress_bar::seconds() const {
    return std::chrono::duration<double>(clock::now() - begin_).count();
}

}  // namespace partita::cli
