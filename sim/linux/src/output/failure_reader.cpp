#include "failure_reader.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <utility>

#include <partita/text/failure_words.hpp>

#include "defects.hpp"
#include "report_text.hpp"

namespace partita::detail {
namespace {

// Computing takes no virtual time, so a program that exits because of an error does so at once,
// unless it waits for threads or children. One that outlives these times has survived the error.
constexpr std::chrono::seconds logged_age_max{1};
constexpr std::chrono::seconds fatal_age_max{10};
constexpr std::uint64_t lines_after_logged_max = 20;
constexpr std::uint64_t lines_between_logged_max = 2;
constexpr std::size_t logged_errors_max = 8;
/// Lines within this time of the last one are part of the same message.
constexpr std::chrono::milliseconds message_time_max{10};

constexpr std::size_t read_bytes_max = 1024;  // of a line
constexpr std::size_t kept_errors_max = 128;
constexpr std::size_t kept_lines_max = 8;  // of each stream
constexpr std::size_t kept_alarms_max = 16;

/// The beginning of the line, without the sequences that set colours or move the cursor.
std::string without_colours(std::string_view line) {
    constexpr std::string_view introducer = "\x1b[";
    std::string text;
    while (!line.empty() && text.size() < read_bytes_max) {
        const std::size_t start = std::min(line.find(introducer), line.size());
        text += line.substr(0, std::min(start, read_bytes_max - text.size()));
        const std::size_t end = line.find_first_not_of("0123456789;:?", start + introducer.size());
        line.remove_prefix(end == line.npos ? line.size() : end + 1);
    }
    while (text.ends_with('\r')) text.pop_back();
    return text;
}

/// A client's history differs from trial to trial, and is never the reason why the client fails.
bool is_history_record(std::string_view text) {
    return report_text::starts_with_any(text, {"{", "["}) &&
           report_text::contains_any(text, {"\"f\":", ":f "});
}

/// Templates, and in a static program the C library, are in the program's own file.
bool is_native_library(const source_place& frame) {
    constexpr std::array aborting{"abort", "raise", "gsignal", "pthread_kill"};
    return report_text::starts_with_any(frame.function, {"std::", "__"}) ||
           std::ranges::count(aborting, frame.function) != 0;
}

/// Test runners name a failed test once in passing, and once with its errors. Errors come first.
void drop_summaries(error_list& errors) {
    const auto detail_of = [](const reported_error& it) {
        if (!it.frames.empty()) return 2;
        return it.type.empty() && it.message.empty() ? 0 : 1;
    };
    std::map<std::string, int> best;  // by test
    for (const reported_error& each : errors)
        best[each.test] = std::max(best[each.test], detail_of(each));
    std::erase_if(errors, [&](const reported_error& it) {
        const bool is_summary = detail_of(it) == 0 || it.format.ends_with(" summary");
        return !it.test.empty() && is_summary && detail_of(it) < best[it.test];
    });
    std::stable_partition(errors.begin(), errors.end(),
                          [&](const auto& it) { return detail_of(it) != 0; });
}

}  // namespace

reported_error backtrace_error(const std::vector<stack_frame>& stack) {
    std::vector<source_place> places;
    for (const stack_frame& each : stack) {
        if (each.is_runtime) continue;
        source_place place = report_text::place_in(each.line.empty() ? each.file : each.line);
        place.function = each.function;
        places.push_back(std::move(place));
    }
    return {.format = std::string(backtrace_format),
            .frames = report_text::own_frames(places, is_native_library)};
}

void failure_reader::add(output_stream stream, std::string_view line, time_point now) {
    last_stream_ = static_cast<std::size_t>(stream);
    last_ = {now, last_.number + 1};
    last_text_ = without_colours(line);
    if (stream == output_stream::standard_error) {
        if (const auto defect = defect_before_abort(last_text_); defect != program_defect::none) {
            announced_ = defect;
            announcement_ = last_;
        } else if (announced_ == program_defect::runtime && last_text_.starts_with("panic: ")) {
            announced_ = program_defect::none;  // the program has survived the earlier one
        }
    }
    stream_state& state = streams_.at(last_stream_);
    const report_splitter::report_sink sink = sink_of(last_stream_);
    // A report is printed in one go, so one whose end was not recognised must not take later lines.
    if (now - state.last.time > fatal_age_max) state.splitter.close(sink);
    state.previous = std::exchange(state.last, last_);
    const bool is_reported = state.splitter.add(last_text_, sink);
    if (const auto& report = state.splitter.open_report()) update_watch(last_stream_, *report);
    keep_line(state, {std::string(report_text::stripped(last_text_)), last_, is_reported});
}

report_splitter::report_sink failure_reader::sink_of(std::size_t stream) {
    return [this, stream](const error_report& report) {
        const stream_state& state = streams_.at(stream);
        // A report is complete at its last line, or at the next one.
        const position end =
            report.last == state.splitter.line_count() ? state.last : state.previous;
        update_watch(stream, report);
        error_list errors = report.errors();
        if (!errors.empty() && defect_in(errors.front()) == program_defect::sanitizer)
            finding_ = errors;
        if (report.format->weight != report_weight::logged) {
            for (reported_error& each : errors) keep(std::move(each), report.format->weight, end);
        } else if (!errors.empty() && end.number > logged_end_.number) {
            // A handler that runs at the exit may fail too, right after the exception that counts.
            const std::uint64_t lines_between =
                end.number - logged_end_.number - (report.last - report.first + 1);
            const bool continues = end.time - logged_end_.time <= message_time_max &&
                                   lines_between <= lines_between_logged_max &&
                                   logged_.size() < logged_errors_max;
            if (!continues) logged_.clear();
            std::ranges::move(errors, std::back_inserter(logged_));
            logged_end_ = end;
        }
    };
}

void failure_reader::keep(reported_error error, report_weight weight, position end) {
    const std::uint64_t digest = digest_of_error(error);
    const auto same = std::ranges::find_if(errors_, [&](const kept_error& it) {
        return it.digest == digest && it.error.frames == error.frames;
    });
    if (same != errors_.end()) {
        same->end = end;
        return;
    }
    if (errors_.size() == kept_errors_max) {
        const auto oldest = std::ranges::find(errors_, report_weight::fatal, &kept_error::weight);
        if (oldest == errors_.end()) {
            omitted_digest_ += digest;
            return;
        }
        errors_.erase(oldest);
    }
    errors_.push_back({.error = std::move(error), .digest = digest, .weight = weight, .end = end});
}

void failure_reader::keep_line(stream_state& state, const kept_line& line) {
    if (line.text.empty() || is_history_record(line.text)) return;
    state.last_lines.push_back(line);
    if (state.last_lines.size() > kept_lines_max) state.last_lines.pop_front();
    if (line.is_reported || !speaks_of_failure(line.text)) return;
    alarms_.push_back(line);
    if (alarms_.size() > kept_alarms_max) alarms_.pop_front();
}

/// The last lines of both streams and the alarms, if they are part of the last message. If that
/// message speaks of no failure, it may only be a clean-up, so a recent alarm precedes it.
std::vector<std::string> failure_reader::last_words(std::uint64_t after_number) const {
    std::map<std::uint64_t, const kept_line*> lines;  // by number
    for (const auto* const source : {&alarms_, &streams_[0].last_lines, &streams_[1].last_lines}) {
        for (const kept_line& each : *source) {
            if (each.place.number > after_number) lines.emplace(each.place.number, &each);
        }
    }
    std::vector<std::string> texts;
    for (const auto& [number, line] : lines) {
        if (lines.rbegin()->second->place.time - line->place.time <= message_time_max)
            texts.push_back(line->text);
    }
    if (!alarms_.empty() && alarms_.back().place.number > after_number &&
        last_.time - alarms_.back().place.time <= fatal_age_max &&
        std::ranges::none_of(texts, speaks_of_failure))
        texts.insert(texts.begin(), alarms_.back().text);
    return texts;
}

void failure_reader::close_reports() {
    for (std::size_t stream = 0; stream < streams_.size(); ++stream)
        streams_.at(stream).splitter.close(sink_of(stream));
}

program_failure failure_reader::blame(time_point now, const crash_backtrace* crash) const {
    // The job may continue, so its open reports stay open.
    failure_reader closed = *this;
    closed.close_reports();
    program_failure failure = closed.blame_closed(now, crash);
    failure.defect = defect_of(failure, now, crash);
    return failure;
}

program_defect failure_reader::defect_of(const program_failure& failure, time_point now,
                                         const crash_backtrace* crash) const {
    // A test program of Go that prints this has survived: it has logged the panic, or a child's.
    const auto& lines =
        streams_.at(static_cast<std::size_t>(output_stream::standard_output)).last_lines;
    const bool has_go_ended = !lines.empty() && lines.back().text == "FAIL";
    const auto counts = [&](program_defect it) {
        return it != program_defect::none && (it != program_defect::runtime || !has_go_ended);
    };
    for (const reported_error& each : failure.errors) {
        if (const auto defect = defect_in(each); counts(defect)) return defect;
    }
    const bool is_announced = counts(announced_) && now - announcement_.time <= logged_age_max;
    // A handler of SIGABRT may exit instead.
    if (crash == nullptr) return is_announced ? announced_ : program_defect::none;
    if (crash->signal != "SIGABRT") return program_defect::none;
    return is_announced ? announced_ : defect_in(*crash);
}

program_failure failure_reader::blame_closed(time_point now, const crash_backtrace* crash) const {
    program_failure failure{.omitted_digest = omitted_digest_};
    position last_error;
    bool has_fatal = false;
    bool has_test = false;
    for (const kept_error& each : errors_) {
        if (each.weight == report_weight::fatal && now - each.end.time > fatal_age_max) continue;
        failure.errors.push_back(each.error);
        if (each.end.number > last_error.number) last_error = each.end;
        has_test = has_test || each.weight == report_weight::test;
        has_fatal = has_fatal || (each.weight != report_weight::test && !each.error.frames.empty());
    }
    drop_summaries(failure.errors);
    // Without another reason, the program may have waited for its threads after the exception.
    const duration age_max = failure.errors.empty() ? fatal_age_max : logged_age_max;
    if (crash != nullptr) {
        // A program that aborts has usually said why. Other signals come without warning.
        if (failure.errors.empty() && crash->signal == "SIGABRT") failure.lines = last_words(0);
        if (!has_fatal || crash->signal != "SIGABRT")
            failure.errors.push_back(backtrace_error(crash->stack));
    } else if (logged_end_.number > last_error.number && now - logged_end_.time <= age_max &&
               last_.number - logged_end_.number <= lines_after_logged_max) {
        failure.errors.insert(failure.errors.end(), logged_.begin(), logged_.end());
        // It may have handled the exception, and then failed for the reason that these lines give.
        failure.lines = last_words(logged_end_.number);
    } else if (failure.errors.empty()) {
        failure.lines = last_words(0);
    } else if (!has_test && last_.time - last_error.time > message_time_max) {
        // It may have survived the error, such as the panic of one thread.
        failure.lines = last_words(last_error.number);
    }
    return failure;
}

std::shared_ptr<const program_failure> failure_reader::watch_last_line() {
    const report_splitter& splitter = streams_.at(last_stream_).splitter;
    watch_ = {last_stream_, splitter.line_count(),
              std::make_shared<program_failure>(program_failure{.lines = {last_text_}})};
    if (const auto& report = splitter.open_report()) update_watch(last_stream_, *report);
    return watch_->failure;
}

/// The trial may end after any line, so the failure is brought up to date after each.
void failure_reader::update_watch(std::size_t stream, const error_report& report) {
    constexpr std::uint64_t watched_lines_max = 512;  // each of them reads the report again
    if (!watch_ || watch_->stream != stream || report.first > watch_->number + 1 ||
        report.last < watch_->number || report.last > watch_->number + watched_lines_max)
        return;
    watch_->failure->errors = report.errors();
}

}  // namespace partita::detail
