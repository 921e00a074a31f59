#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/processes/process_actor.hpp>
#include <partita/trials/application.hpp>

#include "cluster_checks.hpp"
#include "line_pattern.hpp"
#include "operations/operation_plan.hpp"
#include "test_template.hpp"
#include "tests/call_rules.hpp"

/// What a cluster file describes; see docs/programs/cluster-files.md.
namespace partita::engine {
struct followed_suite;
}

namespace partita::detail {

inline constexpr std::size_t cluster_hosts_max = 254;

inline constexpr std::string_view usual_recovery_bound = "10m";
/// The bound for a value of the parameter `recovers`. `off` has the usual one.
[[nodiscard]] result<duration> recovery_bound(const std::string& value);

/// For a value of the parameter `delay-max`.
[[nodiscard]] result<void> check_delay_max(const std::string& value);

using word_list = std::vector<std::string>;

struct cluster_workload;

/// `setup` is the machine that runs the `setup:` lines. `checker` runs the user's own checkers.
/// `admin` runs the commands of the operator. `idle` is the one node that every trial needs, if the
/// file has none. These have no program.
enum class host_role { server, client, final_client, setup, checker, admin, idle };

/// Whether such a machine only runs the commands that it is asked to.
[[nodiscard]] constexpr bool is_helper(host_role role) {
    return role == host_role::setup || role == host_role::checker || role == host_role::admin;
}

/// What follows an exit of a server that no fault has caused.
struct restart_policy {
    enum class condition : std::uint8_t { never, on_failure, always };
    condition when = condition::never;
    std::uint32_t restarts_max = 0;  ///< 0: no limit
};

/// What another server must have reached before the first start of a server.
struct dependency {
    enum class state : std::uint8_t { started, ready, done };
    node_id node;
    state awaited = state::started;
};

/// A command that runs next to a server, after its first start.
struct start_hook {
    std::string user;  ///< empty: that of the machine
    word_list command;
};

/// One machine.
struct cluster_host {
    host_role role = host_role::server;
    network_host address;
    partita::program program;
    std::vector<word_list> setup{};   ///< run in order, before the program first starts
    std::vector<word_list> probes{};  ///< all must succeed before the server is ready
    bool is_faulty = false;           ///< a client that is a node like the servers
    std::vector<line_pattern> forbidden_lines{};
    /// Those whose line names this machine. Tests may fail during a fault, so only these apply to
    /// them.
    std::vector<line_pattern> forbidden_messages{};
    // A machine of several clients, or of a template, runs them as jobs in place of `program`.
    bool is_group = false;
    std::vector<word_list> clients{};
    std::vector<word_list> final_clients{};
    test_template tests{};  ///< those of all machines; only one machine has them
    // Unless it has an image, these three are set only next to a generated workload.
    bool serves_operations = false;   ///< its program is an adapter, or runs the commands
    bool awaits_connections = false;  ///< it is ready when it listens, because it has no probes
    bool may_print_logs = false;      ///< only those of its lines that are events are history
    bool syncs_late = false;          ///< a server under `durable: after`
    bool runs_tests = false;          ///< a client that may fail during a fault, and runs again
    /// Of such a client, unless its runner is unknown.
    std::shared_ptr<const engine::followed_suite> suite{};

    // The lifecycle of a server; see docs/programs/cluster-files.md.
    bool is_spared = false;         ///< it has no faults
    bool has_spared_start = false;  ///< a search gives its first start no faults
    bool is_task = false;           ///< the set-up waits until it has exited with 0
    /// Without one, any exit violates `exits`.
    std::optional<restart_policy> restart{};
    std::vector<dependency> after{};
    std::vector<start_hook> hooks{};
    /// The times of its one probe, if that is a health check. None of its numbers is 0, except
    /// `start_period`.
    std::optional<images::health_check> health{};
    bool must_be_healthy = false;     ///< another server is `after` that
    bool gets_new_addresses = false;  ///< when it is recreated
    node_plan plan{};

    /// Whether it is one of `n1`, `n2`, ..., which can have faults.
    [[nodiscard]] bool is_node() const {
        return (role == host_role::server && !is_spared) || role == host_role::idle || is_faulty;
    }
    /// Whether an exit with 0 suggests that it is meant to run once.
    [[nodiscard]] bool may_finish() const {
        const bool has_ports = program.container && !program.container->ports.empty();
        return is_task || (restart && restart->when != restart_policy::condition::always &&
                           probes.empty() && !has_ports);
    }
    /// A server without the line `restart` is no container, so its supervisor is not known.
    [[nodiscard]] bool lacks_restart_policy() const {
        return restart && restart->when == restart_policy::condition::never && !is_task;
    }
    /// Whether start_final_clients starts them, rather than start_client.
    [[nodiscard]] bool has_final_jobs() const { return is_group || !final_clients.empty(); }
    [[nodiscard]] bool has_final_clients() const {
        return role == host_role::final_client || !final_clients.empty() || tests.has_last();
    }
};

/// The system that a cluster file describes, with its parameters filled in.
struct cluster_layout {
    std::vector<cluster_host> hosts;  ///< in the order of their addresses
    std::vector<cluster_check> checks;
    declared_faults faults;
    std::shared_ptr<const cluster_workload> workload;  ///< null without a line `workload`
    std::optional<operation_plan> operations;          ///< nothing without such lines
    std::vector<allowed_call> allowed_calls;
    bool has_setup = false;               ///< the steps begin only when the servers are ready
    bool awaits_announcement = false;     ///< `ready: announced`
    bool hopes_for_announcement = false;  ///< an image has test commands
    bool limits_memory = false;
    std::vector<std::string> remarks;  ///< see application::remarks
    bool is_one_program = false;       ///< there is no file; see cluster_file::of_one_program()
    std::string search_path;           ///< see program::search_path
    /// Every command and user of the file, with the number of its line.
    std::vector<std::pair<std::size_t, program>> requirements;

    [[nodiscard]] std::vector<node_id> nodes_with(host_role) const;
    [[nodiscard]] std::vector<node_id> final_nodes() const;
    /// See application::containers.
    [[nodiscard]] std::vector<node_id> containers() const;
    /// The machines of the `tests` lines.
    [[nodiscard]] std::vector<node_id> test_nodes() const;
    /// Whether a client, a workload or a template does anything with the servers.
    [[nodiscard]] bool has_clients() const;
    /// The machine that starts the commands of all templates, or null.
    [[nodiscard]] const cluster_host* template_host() const;
    /// The machine to which steps hand work: that of the template or of the workload.
    [[nodiscard]] std::optional<node_id> stepped_client() const;
    /// The servers that can have faults, including those that join late.
    [[nodiscard]] std::vector<network_host> operated_servers() const;
    /// See cluster_host::is_node().
    [[nodiscard]] std::size_t node_count() const;
    /// Requires: the node is one of the hosts.
    [[nodiscard]] const cluster_host& host_of(node_id) const;
    [[nodiscard]] const std::string& name_of(node_id id) const { return host_of(id).address.name; }
};

/// The parameters that a cluster file declares, and its defaults for those of every cluster.
struct cluster_defaults {
    std::vector<parameter> parameters;
    std::vector<std::size_t> parameter_lines;        ///< the line of each parameter
    std::map<std::string, word_list> varied_values;  ///< see application::varied_values
    std::string children = "on";
    std::string recovers = "auto";  ///< usual_recovery_bound, which the user has not promised
    std::string processors = "auto";
    std::string delay_max = "off";
    std::string date{};  ///< empty: the usual one
};

}  // namespace partita::detail
