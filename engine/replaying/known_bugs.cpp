#include <engine/replaying/known_bugs.hpp>

#include <algorithm>
#include <array>
#include <filesystem>

#include <engine/replaying/files.hpp>
#include <engine/replaying/replaying.hpp>
#include <engine/replaying/stored_inputs.hpp>
#include <engine/wording/failure.hpp>
#include <partita/corpus/corpus.hpp>
#include <partita/trials/stalls.hpp>
#include <partita/trials/supervision.hpp>
#include <partita/trials/test_parameters.hpp>

namespace partita::engine {
namespace {

namespace fs = std::filesystem;

/// One corpus can hold the counterexamples of many cluster files. Their paths are relative to it.
bool is_about(const application& app, const stored_schedule& entry) {
    const application_reference& reference = entry.schedule.application;
    if (reference.name != app.name) return false;
    if (!app.file) return true;
    const auto path = reference.parameters.find(app.file_parameter);
    std::error_code ignored;
    return path != reference.parameters.end() &&
           fs::equivalent(entry.directory / path->second, app.file->path, ignored);
}

/// Searches vary some parameters, and others only change what is printed, or differ by release.
bool has_parameters_of(const application& app, const schedule& base, const schedule& entry) {
    using namespace partita::detail;
    constexpr std::array<std::string_view, 23> incidental{processors_parameter,
                                                          dump_parameter,
                                                          start_parameter,
                                                          loop_sites_parameter,
                                                          loop_search_parameter,
                                                          "docker-rules",
                                                          "new-addresses",
                                                          "ipv6-localhost",
                                                          "logs",
                                                          "limits",
                                                          "calls",
                                                          "search-path",
                                                          "first-command",
                                                          "start-date",
                                                          disk_exits_parameter,
                                                          first_start_parameter,
                                                          late_seed_parameter,
                                                          setup_sync_parameter,
                                                          aged_updates_parameter,
                                                          aged_minutes_parameter,
                                                          adapter_start_parameter,
                                                          delay_max_parameter,
                                                          "children"};
    const auto stored = settings_of(app, entry.application);
    const settings current = value_or_throw(settings_of(app, base.application));
    const auto is_equal = [&](const parameter& it) {
        const bool is_varied =
            app.varied_values.contains(it.name) && !base.application.parameters.contains(it.name);
        return is_varied || it.name == app.file_parameter ||
               std::ranges::count(incidental, it.name) != 0 ||
               stored->value(it.name) == current.value(it.name);
    };
    return stored && stored->value("nodes") == current.value("nodes") &&
           std::ranges::all_of(app.parameters, is_equal);
}

/// Whether a stored explanation has all the words that set the failure apart. Earlier releases
/// have stored nothing else of what the program printed.
bool is_quoted_in(const std::string& explanation, const program_failure& failure) {
    std::vector<std::string> quotes = failure.lines;
    for (const reported_error& each : failure.errors) {
        quotes.insert(quotes.end(), {each.test, each.type, each.message, each.assertion});
        for (const source_place& frame : each.frames)
            quotes.insert(quotes.end(), {frame.function, frame.statement});
    }
    for (std::string& each : quotes) each = stable_words(each);
    std::erase(quotes, "");
    const std::string words = stable_words(explanation);
    return !quotes.empty() && std::ranges::all_of(quotes, [&](const std::string& it) {
        return words.find(it) != std::string::npos;
    });
}

/// For an entry of an earlier release, which has no identity. The trace has only the last lines of
/// output, so two bugs can have one hash. An equal hash shows the same bug only if the files are
/// unchanged too.
bool shows_entry(const application& app, const counterexample& entry, const trial_report& replay) {
    const std::optional<program_failure>& failure = replay.violation.value().failure;
    return failure && ((replay.trace_hash == entry.trace_hash && has_same_files(app, entry)) ||
                       is_quoted_in(entry.violation.explanation, *failure));
}

}  // namespace

known_bugs::known_bugs(const catalog& systems, const std::vector<stored_schedule>& inputs,
                       const isolation_options& isolation)
    : systems_(systems), isolation_(isolation) {
    for (const stored_schedule& each : inputs) entries_.push_back({each});
}

void known_bugs::replay(entry& stored, const isolation_options& isolation) const {
    const counterexample& finding = stored.input.finding.value();
    const replayed present = replay_alone(systems_, stored.input, isolation);
    const replay_outcome& outcome = present.outcome;
    if (!present.reproduces()) return;
    const violation& problem = outcome.report.violation.value();
    if (present.fails_differently && (outcome.fit != replay_fit::exact ||
                                      !is_reworded(systems_, stored.input, problem, isolation)))
        return;
    const application& app = present.app.value();
    stored.is_identified = finding.violation.identity || !problem.identity ||
                           shows_entry(app, finding, outcome.report);
    stored.needs = needs_of(finding);
    stored.needs->symptom = problem;
    const bool may_have_moved = outcome.trace_changed && stored.needs->has_narrow_window();
    if (finding.inputs.contains(needs_input) && !may_have_moved) return;
    process_runner trials(app, {}, isolation);
    failure_needs measured = measured_needs(app, outcome.replayed, outcome.report, trials);
    if (!measured.stalled.empty() && may_have_moved && !is_same_bug(measured, *stored.needs))
        return;
    // An edit may rename the files of a window. One that removes its bounds has added a bug.
    if (!outcome.trace_changed || measured.has_narrow_window()) stored.needs = std::move(measured);
}

void known_bugs::replay_in_time(entry& stored) {
    isolation_options bounded = isolation_;
    bounded.deadline = std::min(bounded.deadline, deadline_);
    try {
        replay(stored, bounded);
    } catch (const interrupted&) {
        if (std::chrono::steady_clock::now() < deadline_) throw;
        stored.needs.reset();
        is_cut_ = true;
    }
}

bool known_bugs::has_symptom(entry& stored, const violation& problem) {
    const violation& own = stored.input.finding.value().violation;
    if (own.property != problem.property || own.kind != problem.kind) return false;
    if (!stored.is_replayed) replay_in_time(stored);
    stored.is_replayed = true;
    return stored.needs && same_failure(stored.needs->symptom, problem);
}

std::vector<failure_needs> known_bugs::needs_with(const violation& problem) {
    std::vector<failure_needs> all;
    for (entry& each : entries_) {
        if (has_symptom(each, problem) && each.is_identified) all.push_back(each.needs.value());
    }
    return all;
}

bool known_bugs::has_entry_for(const violation& problem) {
    return std::ranges::any_of(entries_, [&](entry& it) {
        return same_failure(it.input.finding.value().violation, problem) &&
               has_symptom(it, problem);
    });
}

std::vector<stored_schedule> entries_about(const application& app, const schedule& base,
                                           std::vector<stored_schedule> entries) {
    std::erase_if(entries, [&](const stored_schedule& it) {
        return !it.finding || it.finding->status == counterexample_status::fixed ||
               !is_about(app, it) || !has_parameters_of(app, base, it.schedule);
    });
    return entries;
}

std::vector<stored_schedule> entries_in(const std::string& corpus_file) {
    const auto store = corpus::open(corpus_file, corpus::access::read);
    if (!store && store.error().code == error_code::not_found) return {};
    return read_schedules(corpus_file);
}

std::vector<stored_schedule> entries_next_to(const stored_schedule& input) {
    std::vector<stored_schedule> entries;
    const auto unless_unreadable = [](const auto& read) {
        try {
            read();
        } catch (const failure&) {
            // It excuses nothing.
        }
    };
    unless_unreadable([&] {
        if (input.collection.empty()) return;
        if (!fs::is_directory(input.collection)) {
            entries = entries_in(input.collection);
            return;
        }
        for (const fs::path& each : schedule_files_in(input.collection))
            unless_unreadable([&] { entries.push_back(read_schedule(each)); });
    });
    std::erase_if(entries, [&](const stored_schedule& it) {
        return !it.finding || it.finding->id == input.finding.value().id;
    });
    return entries;
}

}  // namespace partita::engine
