#pragma once

#include <partita/runtime/random_source.hpp>
#include <partita/trials/live_trial.hpp>

#include "client.hpp"

namespace partita::maelstrom {

/// What a workload knows when it draws a command for the parameter `load`.
struct load_turn {
    std::uint64_t number = 0;  ///< how many commands were drawn before
    std::size_t client = 0;
    const operation* previous = nullptr;  ///< of this client; null if there is none
    random_source& random;
};
/// Returns a command without its node. May keep state between calls; each trial uses a copy.
using load_generator = std::function<std::string(const load_turn&)>;

/// The commands and checks of one Maelstrom workload.
struct workload {
    std::string name;
    std::string summary;
    std::vector<command_definition> commands;
    std::vector<std::string> steps;  ///< of the undisturbed schedule
    /// An update that any working node accepts, with a value that no search or load draws.
    std::string spare_update;
    load_generator load;
    /// Sets the function and the values of an operation whose process is already set.
    std::function<void(const operation&, jepsen_operation&)> for_jepsen;
    std::vector<property> safety;
    /// Returns the commands that each node runs after the faults have ended. May be null.
    std::function<std::vector<std::string>(const history&)> final_reads{};
    /// Whether the last read of a node lacks an update that may still arrive. May be null.
    std::function<bool(const history&, node_id)> is_behind{};
    /// Whether there is an update that no node has returned yet. May be null.
    std::function<bool(const history&)> has_unseen{};
    std::vector<parameter> parameters{};
};

[[nodiscard]] std::vector<workload> workloads();
[[nodiscard]] workload kafka_workload();

/// The model state: the values that commands have written, which checkers require to be distinct.
using written_values = std::vector<std::string>;
/// Keeps random workloads from repeating the last argument of the command.
[[nodiscard]] command_definition with_unique_value(command_definition);

/// Returns the result of a command as EDN, or `nil` if it has none.
[[nodiscard]] std::string result_as_edn(const operation&);

/// The parameters `load`, `load-rate` and `load-clients`.
[[nodiscard]] std::vector<parameter> load_parameters();
[[nodiscard]] result<void> check_load_parameters(const settings&);
[[nodiscard]] bool has_load(const settings&);
/// Sends the requests that these parameters ask for, and waits for their replies.
void run_load(load_generator, live_trial&, const settings&);

}  // namespace partita::maelstrom
