#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <partita/checkers/check.hpp>
#include <partita/runtime/describe.hpp>
#include <partita/schedules/chooser.hpp>
#include <partita/trials/application.hpp>

/// The `check` lines of a cluster file: their syntax, and how they judge a trial.
namespace partita::detail {

struct cluster_check {
    std::string property = "history";
    const history_checker* checker = nullptr;  ///< null: `command` is the user's own
    std::vector<std::string> command{};
    std::optional<std::string> initial{};  ///< see initial_value()
    std::vector<node_id> clients{};        ///< whose lines it reads; empty: all
    std::vector<std::string> functions{};  ///< whose operations it reads; empty: all
    /// Rewrites the operations for the checker, given the time of each line. Returns a failure that
    /// the checker might miss. May be empty.
    std::function<std::optional<finding>(client_history&, std::span<const time_point>)> adapt{};
    /// Before that, takes out what the system does not promise in this trial. May be empty.
    std::function<void(client_history&, const evidence&)> weaken{};

    [[nodiscard]] bool has_options() const {
        return adapt || weaken || initial || !clients.empty() || !functions.empty();
    }
};

/// Parses the words after the colon. `client_named` returns an error for an unknown client.
[[nodiscard]] result<cluster_check> parse_check(
    const std::vector<std::string>& words,
    const std::function<result<node_id>(const std::string&)>& client_named);

/// An operation of the printed history, with the client that has begun it.
struct printed_operation {
    client_operation operation;
    node_id client;
    time_point ended;  ///< if it has a response
    /// A built-in check reads it. Only then does the name of its function have a meaning.
    bool is_modelled = false;
};

/// Empty if the history is unreadable.
[[nodiscard]] std::vector<printed_operation> operations_under(const std::vector<cluster_check>&,
                                                              const trace&);

/// A note: how one of the user's own checkers has ended.
struct checker_verdict {
    std::uint64_t check = 0;  ///< its index among all checks
    std::int32_t status = 0;
    std::string description;
};
PARTITA_MESSAGE(checker_verdict, check, status, description)

/// Applies the checks that belong to the property. `is_cut_short`: the recovery has failed.
[[nodiscard]] std::optional<finding> check_histories(const std::vector<cluster_check>&,
                                                     const std::string& property,
                                                     const name_map& hosts, const evidence&,
                                                     bool is_cut_short);

}  // namespace partita::detail
