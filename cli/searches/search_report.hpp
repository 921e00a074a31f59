#pragma once

#include <optional>
#include <string>
#include <vector>

#include <cli/report/junit.hpp>
#include <cli/searches/search_options.hpp>
#include <engine/wording/outcome_text.hpp>

/// The parts of a report that are the same for every source of trials.
namespace partita::cli {

/// Each replay is a here-document, so it needs no file.
[[nodiscard]] std::vector<excuse_report> with_documents(
    const session&, const excuse_counts&, const name_map& hosts = {},
    const std::optional<std::string>& property = {});

/// The excuses in a text. A schedule can fill the screen, so this writes each to a file next to the
/// corpus, unless the options save nothing. After a violation, which has its own replay, and
/// without those files, only `--verbose` adds the replays.
[[nodiscard]] std::string excuses_text(const session&, const excuse_counts&, verdict,
                                       const search_options&, const subject* target = nullptr);

struct search_report {
    const session& invocation;
    const search_options& options;
    const subject& target;
    const search_result& result;
    const findings& store;
    conclusion end = options.conclusion_of(facts_of(result));

    /// Its shortest id in the corpus. Nothing if it was not saved.
    [[nodiscard]] std::optional<std::string> name_of(const bug_group&) const;
    /// `replay: ...`, with a line break.
    [[nodiscard]] std::string replay_of(const bug_group&) const;
    /// `explain: ...` if it was saved, and then that.
    [[nodiscard]] std::string next_commands(const bug_group&) const;

    /// `because: ...` if only the comparison with the base makes the verdict violated.
    [[nodiscard]] std::string base_line() const;

    [[nodiscard]] std::vector<excuse_report> excuses() const;
    [[nodiscard]] std::string excuses_text() const;

    /// One for each bug, or else one for the whole search.
    [[nodiscard]] std::vector<junit_case> test_cases() const;

    /// Writes the files of `--junit` and `--html`, and returns the exit code.
    [[nodiscard]] int finish(const std::string& command) const;
};

}  // namespace partita::cli
