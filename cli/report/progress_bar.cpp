#include <cli/report/progress_bar.hpp>

#include <unistd.h>
#include <algorithm>
#include <iostream>
#include <optional>
#include <utility>

#include <cli/report/terminal.hpp>
#include <partita/text/json.hpp>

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

double rate_of(const progress& status, double seconds) {
    return seconds > 0 ? static_cast<double>(status.trials) / seconds : 0;
}

std::optional<double> seconds_left(const progress& status, double seconds) {
    const double rate = rate_of(status, seconds);
    if (!status.trials_total || rate <= 0 || *status.trials_total < status.trials)
        return std::nullopt;
    return static_cast<double>(*status.trials_total - status.trials) / rate;
}

constexpr double long_search = 10;  // seconds
constexpr std::uint64_t trials_for_rate = 100;

}  // namespace

std::string about(double seconds) {
    struct unit {
        double seconds;
        double least;
        const char* name;
    };
    constexpr unit units[] = {
        {86'400, 172'800, " days"}, {3'600, 7'200, " h"}, {60, 120, " min"}, {1, 1, " s"}};
    for (const unit& each : units) {
        if (seconds >= each.least)
            return grouped(static_cast<std::uint64_t>(seconds / each.seconds + 0.5)) + each.name;
    }
    return grouped(static_cast<std::uint64_t>(seconds * 1'000 + 0.5)) + " ms";
}

std::string completed_line(const progress& status, double seconds) {
    std::string line = counted(status.deviations_completed, "deviation") + ": all tried after " +
                       about(seconds) + ", " + grouped(status.failing) + " failing";
    if (status.deviations_next == 0) return line;
    const double next = static_cast<double>(status.deviations_next) / rate_of(status, seconds);
    return line + "; " + counted(status.deviations_completed + 1, "deviation") + ": about " +
           grouped(status.deviations_next) + " schedules, " + about(next);
}

std::string progress_line(const progress& status, double seconds, std::size_t columns_max) {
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
    line += ", " + grouped(static_cast<std::uint64_t>(rate_of(status, seconds))) + "/s";
    if (const auto left = seconds_left(status, seconds))
        line += ", " + grouped(static_cast<std::uint64_t>(*left + 0.5)) + " s left";
    line.resize(std::min(line.size(), columns_max));
    return line;
}

std::string progress_json(const progress& status, double seconds) {
    json_object json;
    json.number("trials", status.trials).number("failing", status.failing);
    json.number("decisions", status.decisions).real("seconds", seconds);
    json.real("trials_per_second", rate_of(status, seconds));
    if (status.deviations_next != 0 || status.deviations_completed != 0) {
        json.number("deviations_completed", status.deviations_completed);
        json.number("deviations_next", status.deviations_next);
        json.number("deviations_next_tried", status.deviations_next_tried);
    }
    if (status.trials_total) json.number("trials_total", *status.trials_total);
    if (const auto left = seconds_left(status, seconds)) json.real("seconds_left", *left);
    return json.done();
}

// A short search needs no progress line, but a JSON consumer needs to see that it started.
progress_bar::progress_bar(std::string_view form)
    : as_json_(form == progress_json_form),
      as_line_(form == progress_line_form),
      wanted_(as_json_ || (form != progress_no_form && errors_on_terminal())),
      begin_(clock::now()),
      due_(as_json_ ? begin_ : begin_ + refresh) {}

progress_bar::~progress_bar() {
    if (drawn_) std::cerr << "\r\x1b[K" << std::flush;
}

void progress_bar::show_completed(const progress& status) {
    completed_ = status.deviations_completed;
    if (as_json_) due_ = begin_;
    const double now = seconds();
    const double next = static_cast<double>(status.deviations_next) / rate_of(status, now);
    if (!as_line_ || status.trials < trials_for_rate || now + next < long_search) return;
    if (std::exchange(drawn_, false)) std::cerr << "\r\x1b[K" << std::flush;
    complain(completed_line(status, now));
}

void progress_bar::show(const progress& status) {
    if (status.deviations_completed > completed_) show_completed(status);
    if (!wanted_ || clock::now() < due_) return;
    due_ = clock::now() + refresh;
    if (as_json_) return complain(progress_json(status, seconds()));
    drawn_ = true;
    std::cerr << '\r' << progress_line(status, seconds(), columns_of(STDERR_FILENO, 80) - 1)
              << "\x1b[K" << std::flush;
}

double progress_bar::seconds() const {
    return std::chrono::duration<double>(clock::now() - begin_).count();
}

}  // namespace partita::cli
