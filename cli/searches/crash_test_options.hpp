#pragma once

#include <optional>
#include <string>
#include <vector>

#include <cli/options/trial_options.hpp>
#include <entrances/crash_test/crash_options.hpp>

/// The options of `partita crash-test`, and of such a line in a campaign.
namespace partita::cli {

struct crash_test_options {
    std::vector<std::string> command;  ///< only without `--`; see with_program_target()
    std::optional<std::string> setup;
    std::string check;
    std::vector<std::string> variables;
    std::vector<std::string> set;
    crash_options states;
};

void declare(declaration&, crash_test_options&);

/// Throws failure.
[[nodiscard]] subject crash_subject(const session&, const crash_test_options&);

}  // namespace partita::cli
