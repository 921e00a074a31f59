#pragma once

#include <optional>
#include <string>
#include <vector>

#include <cli/options/declaration.hpp>
#include <cli/options/plan_options.hpp>
#include <cli/options/trial_options.hpp>
#include <entrances/suites/test_suite.hpp>

/// The options of `partita test`, and of such a line in a campaign.
namespace partita::cli {

/// What selects a suite, and how its tests are searched.
struct suite_options : suite_source {
    std::vector<std::string> variables;  ///< as given to --env
    std::vector<std::string> set;
    plan_options plan;
    std::optional<std::string> delay_max;
    bool allows_leaks = false;
    /// See today_parameter. Empty in a campaign, whose shards must agree on any day.
    std::string today{};
};

void declare(declaration&, suite_options&);

/// Turns the words after `--` into an option, because CLI11 would split some at their commas.
[[nodiscard]] std::vector<std::string> with_suite_command(std::vector<std::string> words);

/// Both arguments must outlive the result.
[[nodiscard]] suite_context context_of(const session&, const suite_options&);

/// Throws failure if --set or --kinds is wrong, before anything is built.
void check_suite_options(const session&, const suite_options&);

}  // namespace partita::cli
