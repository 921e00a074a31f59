#pragma once

#include <optional>
#include <string>
#include <vector>

#include <partita/corpus/corpus.hpp>

#include <cli/report/session.hpp>
#include <partita/workers/isolation.hpp>

/// The actions of `partita corpus`. Each prints, returns the exit code, and may throw failure.
namespace partita::cli {

struct corpus_action {
    std::string file;
    bool json = false;
};

/// Selects the counterexamples that match every field that is set.
struct corpus_filter {
    std::optional<std::string> application;
    std::optional<std::string> property;
    std::optional<std::string> status;
    std::optional<std::string> before;  ///< found before that day, or time: 2026-12-01
    [[nodiscard]] bool empty() const { return !application && !property && !status && !before; }
};

/// Returns the readable entries. Warns about damaged ones and counts them.
[[nodiscard]] std::vector<counterexample> readable(const corpus&, std::size_t* damaged = nullptr);

[[nodiscard]] int list_corpus(const corpus_action&, const corpus_filter&);
[[nodiscard]] int show_entry(const corpus_action&, const std::string& id);
/// Exports all entries if `id` is empty. Each goes to `APPLICATION-DIGITS.schedule`.
[[nodiscard]] int export_entries(const corpus_action&, const std::string& id,
                                 const std::string& directory);
[[nodiscard]] int add_file(const session&, const corpus_action&, const std::string& file,
                           const isolation_options&);
/// Removes entry `id`, even if damaged, or all entries that match the filter.
[[nodiscard]] int remove_entries(const corpus_action&, const std::string& id, const corpus_filter&);
/// Imports nothing if any file is invalid.
[[nodiscard]] int import_files(const corpus_action&, const std::vector<std::string>& files);
[[nodiscard]] int merge_corpus(const corpus_action&, const std::string& other);

}  // namespace partita::cli
