#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/text/number.hpp>
#include <partita/trials/experiments.hpp>
#include <partita/trials/side_trials.hpp>
#include <partita/trials/supervision.hpp>

/// How a trial of a cluster starts an experiment, and how it knows that it is a variant in one.
namespace partita::detail {

[[nodiscard]] inline std::string_view side_mode_of(const settings& parameters) {
    return parameters.has(side_trial_parameter) ? parameters.value(side_trial_parameter)
                                                : std::string_view();
}

[[nodiscard]] inline bool omits_restarts(const supervised_resources& shared) {
    return side_mode_of(*shared.parameters) == no_restart_value;
}

[[nodiscard]] inline bool omits_written_clients(const supervised_resources& shared) {
    return side_mode_of(*shared.parameters) == no_clients_value;
}

/// The number of their calls after which the tests are killed, if they are.
[[nodiscard]] inline std::optional<std::uint64_t> interruption_in(const settings& parameters) {
    const std::string_view mode = side_mode_of(parameters);
    if (!mode.starts_with(interruption_prefix)) return std::nullopt;
    return parse_number(mode.substr(interruption_prefix.size()));
}

/// Like excuse_log::grant(), but the excuse must first win its experiment. Call between two events.
/// A side trial answers one question, and so starts no further one.
[[nodiscard]] inline bool grant_by_experiment(supervised_resources& shared, excuse id,
                                              const std::string& subject,
                                              const std::vector<std::string>& places = {}) {
    const bool is_side_trial = omits_restarts(shared) || omits_written_clients(shared);
    return !shared.excuses.refuses(id) &&
           (is_side_trial || shared.lab->wins_experiment({id, subject}, places)) &&
           shared.excuses.grant(id, subject);
}

}  // namespace partita::detail
