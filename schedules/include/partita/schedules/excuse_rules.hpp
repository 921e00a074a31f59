#pragma once

#include <array>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/schedules/excuse_log.hpp>

/// Excuses that are cases of one rule; see docs/programs/excuses.md.
namespace partita {

/// For no_excuse_parameter. It leaves the failures that the user has asked to skip.
inline constexpr std::string_view all_excuses_name = "all";

/// What a command line sets for that name, where the application has such a parameter.
inline constexpr std::array<std::pair<const char*, const char*>, 5> strictest_parameters{
    {{"disk-exits", "fail"},
     {"setup-sync", "off"},
     {"children", "on"},
     {"delay-max", "off"},
     {"clocks", "equal"}}};

/// Whether this assignment to a parameter has that name.
[[nodiscard]] bool refuses_all_excuses(std::string_view name, std::string_view value);

/// The subjects of the excuse `test-failure` are the messages of the tests.
inline constexpr std::size_t test_messages_max = 200;

/// Its own name, if it is the only case.
[[nodiscard]] std::string_view rule_name_of(excuse);

/// Whether it only does what an operator would, and so applies to correct systems all the time.
[[nodiscard]] bool is_routine_help(excuse);

/// Whether it forgives nothing, and only leaves a check out. A result has it under `not tried`.
[[nodiscard]] bool is_skipped_check(excuse);
/// The sentences of those.
[[nodiscard]] std::vector<std::string> skipped_checks_in(const excuse_counts&);

/// Whether an earlier release had an excuse of that name, which stored files may therefore have.
[[nodiscard]] bool is_deleted_excuse(std::string_view name);

}  // namespace partita
