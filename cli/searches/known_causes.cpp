#include <cli/searches/known_causes.hpp>

#include <filesystem>

#include <cli/report/failure.hpp>
#include <partita/corpus/corpus.hpp>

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

}  // namespace

std::vector<failure_cause> known_causes(const application& app, const std::string& corpus_file) {
    std::vector<failure_cause> causes;
    const auto store = corpus::open(corpus_file, corpus::access::read);
    if (!store && store.error().code == error_code::not_found) return causes;
    if (!store) throw failure(store.error().message);
    for (const counterexample& each : value_or_throw(store->list())) {
        if (each.status != counterexample_status::fixed && is_about(app, each, corpus_file))
            causes.push_back(cause_of(app, {each.schedule, each.violation}));
    }
    return causes;
}

}  // namespace partita::cli
