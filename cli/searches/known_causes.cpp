#include <cli/searches/known_causes.hpp>

#include <algorithm>
#include <array>
#include <filesystem>

#include <cli/report/failure.hpp>
#include <models/replaying/stored_inputs.hpp>
#include <partita/corpus/corpus.hpp>
#include <partita/trials/stalls.hpp>
#include <partita/trials/supervision.hpp>

namespace partita::cli {
namespace {

namespace fs = std::filesystem;

/// One corpus can hold the counterexamples of many cluster files. Their paths are relative to it.
bool is_about(const application& app, const counterexample& entry, const fs::path& corpus_file) {
    const application_reference& reference = entry.schedule.application;
    if (reference.name != app.name) return false;
    if (!app.file) return true;
    const auto path = reference.parameters.find(app.file_parameter);
    std::error_code ignored;
    return path != reference.parameters.end() &&
           fs::equivalent(corpus_file.parent_path() / path->second, app.file->path, ignored);
}

/// Searches vary some parameters, and others only change what is printed.
bool has_parameters_of(const subject& target, const counterexample& entry) {
    constexpr std::array<std::string_view, 13> incidental{processors_parameter,
                                                          dump_parameter,
                                                          start_parameter,
                                                          "loop-sites",
                                                          "logs",
                                                          "limits",
                                                          "calls",
                                                          "search-path",
                                                          "first-command",
                                                          "start-date",
                                                          partita::detail::disk_exits_parameter,
                                                          partita::detail::first_start_parameter,
                                                          partita::detail::late_seed_parameter};
    const auto stored = settings_of(target.app, entry.schedule.application);
    const settings current = target.config();
    const auto is_equal = [&](const parameter& it) {
        const bool is_varied = target.app.varied_values.contains(it.name) &&
                               !target.base.application.parameters.contains(it.name);
        return is_varied || it.name == target.app.file_parameter ||
               std::ranges::count(incidental, it.name) != 0 ||
               stored->value(it.name) == current.value(it.name);
    };
    return stored && stored->value("nodes") == current.value("nodes") &&
           std::ranges::all_of(target.app.parameters, is_equal);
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

/// The trace has only the last lines of output, so two bugs can have one hash. An equal hash shows
/// the same bug only if the files are unchanged too.
std::optional<failure_identity> replayed_identity(const application& app,
                                                  const counterexample& entry,
                                                  const isolation_options& isolation) {
    schedule input = entry.schedule;
    if (app.file) input.application.parameters[app.file_parameter] = app.file->path;
    const outcome trial = run_isolated(app, input, isolation);
    if (!trial.violation || !trial.violation->failure ||
        !same_failure(*trial.violation, entry.violation))
        return std::nullopt;
    const bool is_same = (trial.trace_hash == entry.trace_hash && has_same_files(app, entry)) ||
                         is_quoted_in(entry.violation.explanation, *trial.violation->failure);
    return is_same ? trial.violation->identity : std::nullopt;
}

}  // namespace

std::vector<known_cause> known_causes(const subject& target, const std::string& corpus_file) {
    const application& app = target.app;
    std::vector<known_cause> causes;
    const auto store = corpus::open(corpus_file, corpus::access::read);
    if (!store && store.error().code == error_code::not_found) return causes;
    if (!store) throw failure(store.error().message);
    for (const counterexample& each : value_or_throw(store->list())) {
        if (each.status == counterexample_status::fixed || !is_about(app, each, corpus_file) ||
            !has_parameters_of(target, each))
            continue;
        causes.push_back({cause_of(app, {each.schedule, each.violation})});
        if (each.violation.identity) continue;
        causes.back().identify = [&app, each](const isolation_options& isolation) {
            return replayed_identity(app, each, isolation);
        };
    }
    return causes;
}

}  // namespace partita::cli
