#pragma once

#include <cstdint>
#include <optional>

#include <partita/processes/process_actor.hpp>
#include <partita/schedules/trial.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/test_parameters.hpp>

/// What all applications share whose nodes are unchanged programs.
namespace partita {

/// See program::has_docker_rules. Each new schedule of a Compose file turns it on.
inline constexpr std::string_view docker_rules_parameter = "docker-rules";

/// Adds the parameters of a machine (see docs/programs/cluster-files.md), the formats of a
/// process_actor's notes, and the rule that a failure after a program_gap is inconclusive; see also
/// despite_gaps().
[[nodiscard]] application with_programs(application);
/// Adds only the parameter `loop-sites`, which trials amend; with_programs() does so too.
[[nodiscard]] application with_loop_sites(application);
/// For program::loops. Requires: the parameter is valid.
[[nodiscard]] std::vector<loop_site> loop_sites_in(const settings&);

inline constexpr std::string_view search_path_parameter = "search-path";
/// The program::search_path for a value of that parameter.
[[nodiscard]] std::optional<std::string> search_path_in(const std::string& value);
/// For application::surroundings. `search_path` is that of the programs.
[[nodiscard]] std::map<std::string, std::string> surroundings_of(const std::string& search_path);

/// The entry of application::surroundings for that parameter, if its value is `today`.
[[nodiscard]] std::map<std::string, std::string> date_surroundings(const settings&);

/// For application::check_settings.
[[nodiscard]] result<void> check_program_settings(const settings&);
[[nodiscard]] result<void> check_processors(const std::string& value);

/// Applies those parameters to a program. Requires: they have passed the check.
void apply_settings(const settings&, program&);

/// Describes the first program_gap that precedes the event with this number, if there is one:
/// `postgres on db used mount, which is not simulated`.
[[nodiscard]] std::optional<std::string> first_gap(const name_map& hosts, const trace&,
                                                   std::uint64_t before_event = UINT64_MAX);

/// The violation for a program_finding or a child_finding; nothing for another event.
[[nodiscard]] std::optional<finding> sanitizer_finding(const name_map& hosts, const trace&,
                                                       const traced_event&);

/// Returns the reason of an inconclusive trial that had this failure after this gap.
[[nodiscard]] std::optional<violation> after_gap(const violation& failure,
                                                 const std::optional<std::string>& gap);

}  // namespace partita
