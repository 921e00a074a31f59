#include <cli/searches/known_causes.hpp>

#include <algorithm>
#include <array>
#include <filesystem>

#include <cli/report/failure.hpp>
#include <partita/corpus/corpus.hpp>
#include <partita/trials/stalls.hpp>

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
    constexpr std::array<std::string_view, 8> incidental{
        processors_parameter, start_parameter, "loop-sites", "logs", "limits", "calls",
        "search-path",        "first-command"};
    const auto stored = settings_of(target.app, entry.schedule.application);
    const settings current = target.config();
    const auto is_equal = [&](const parameter& it) {
        return it.name == target.app.file_parameter ||
               std::ranges::count(incidental, it.name) != 0 ||
               stored->value(it.name) == current.value(it.name);
    };
    return stored && stored->value("nodes") == current.value("nodes") &&
           std::ranges::all_of(target.app.parameters, is_equal);
}

}  // namespace

std::vector<failure_cause> known_causes(const subject& target, const std::string& corpus_file) {
    const application& app = target.app;
    std::vector<failure_cause> causes;
    const auto store = corpus::open(corpus_file, corpus::access::read);
    if (!store && store.error().code == error_code::not_found) return causes;
    if (!store) throw failure(store.error().message);
    for (const counterexample& each : value_or_throw(store->list())) {
        if (each.status != counterexample_status::fixed && is_about(app, each, corpus_file) &&
            has_parameters_of(target, each))
            causes.push_back(cause_of(app, {each.schedule, each.violation}));
    }
    return causes;
}

}  // namespace partita::cli
