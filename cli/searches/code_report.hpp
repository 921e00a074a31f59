#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <cli/options/declaration.hpp>
#include <engine/searching/code_counter.hpp>
#include <engine/wording/json_report.hpp>
#include <partita/runtime/code_coverage.hpp>
#include <partita/trials/application.hpp>

/// `explore --coverage`; see docs/programs/coverage.md.
namespace partita::cli {

struct code_options {
    bool is_wanted = false;  ///< the next two imply it
    std::vector<std::string> files;
    std::optional<std::string> lcov;
    detail::code_mapper mapper = nullptr;  ///< null: this program cannot read executables
};
void declare(declaration&, code_options&, detail::code_mapper);

/// Makes later workers record code, if the options ask for it. Throws failure for actors.
void start_coverage(const application&, const code_options&);

struct code_function_report {
    std::string name;
    std::optional<std::string> source;
    std::optional<std::uint64_t> line;
    std::uint64_t bytes = 0;
    bool recovery = false;
    std::optional<std::uint64_t> first_trial;
};
PARTITA_PARTIAL_MESSAGE(code_function_report, name, source, line, bytes, recovery, first_trial)

struct code_share {
    std::uint64_t total = 0;
    std::uint64_t entered = 0;
    std::uint64_t only_with_faults = 0;
};
PARTITA_PARTIAL_MESSAGE(code_share, total, entered, only_with_faults)

/// The lists begin with the functions that matter most.
struct code_file_report {
    std::string file;
    code_share blocks{};
    code_share functions{};
    std::uint64_t last_new_trial = 0;
    std::vector<code_function_report> only_with_faults{};
    std::vector<code_function_report> never_entered{};
    std::vector<code_function_report> never_called{};  ///< an inlined copy may have run
};
PARTITA_PARTIAL_MESSAGE(code_file_report, file, blocks, functions, last_new_trial, only_with_faults,
                        never_entered, never_called)

struct omitted_file_report {
    detail::code_omission omission{};
    std::string file;
    std::string reason;
};
PARTITA_PARTIAL_MESSAGE(omitted_file_report, file, reason)

struct code_report {
    std::uint64_t trials = 0;
    std::uint64_t trials_without_faults = 0;
    std::uint64_t last_new_trial = 0;  ///< 0: no block was entered
    std::vector<code_file_report> files{};
    std::vector<omitted_file_report> not_covered{};
    std::string lcov{};
};
PARTITA_PARTIAL_MESSAGE(code_report, trials_without_faults, last_new_trial, files, not_covered)

/// Returns nothing unless the options ask for coverage.
[[nodiscard]] std::optional<code_report> code_report_of(const code_counts&, const code_options&);
[[nodiscard]] std::string format_code(const std::optional<code_report>&);
/// Writes the file of `--lcov`, and warns of options that had nothing to apply to.
void finish_coverage(const std::optional<code_report>&, const code_options&);

}  // namespace partita::cli
