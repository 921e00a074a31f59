#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <partita/processes/process_actor.hpp>
#include <partita/runtime/describe.hpp>
#include <partita/trials/supervision.hpp>

/// What the operator of one trial and its machines share. The operator stands in front of each
/// machine, so its orders do not use the network, and no fault delays them.
namespace partita::detail {

class cluster_operator;

struct machine_order {
    enum kind : std::uint8_t {
        stop,          ///< SIGTERM, and later SIGKILL
        start,         ///< unless the program is running
        empty_disk,    ///< boots another machine, which has only the volumes that others share
        switch_image,  ///< the same with all volumes, as for a new container
        sync,          ///< makes the files durable
        run,           ///< its result follows when `command` has ended
        kill,          ///< the command of the order with this number, which then has its result
        operate,       ///< for the operator's machine: starts the first of operator_state::due
    };
    std::uint32_t action = stop;
    std::uint64_t number = 0;
    std::vector<std::string> command{};
};
PARTITA_MESSAGE(machine_order, action, number, command)

/// A note: what the operator does, as a clause such as `stops db-1 to upgrade it`.
struct operator_action {
    std::string text;
};
PARTITA_MESSAGE(operator_action, text)

struct machine_state {
    // The operator sets these.
    std::vector<std::string> command{};  ///< empty: that of its `node` line
    bool is_upgraded = false;
    bool is_held = false;     ///< nothing else may start its program
    bool is_leaving = false;  ///< its program may exit
    bool lacks_data = false;  ///< its disk was empty, and it has not been ready since
    // The machine sets these.
    bool needs_cold_start = false;
    /// Of its program, even if a fault is ending it. Out of date while the machine is down.
    bool has_processes = false;
    bool is_listening = false;
    bool has_listened = false;
    std::uint64_t boots = 0;  ///< a power loss ends all open orders
    std::function<void(const machine_order&)> take_order{};
    std::function<bool()> is_running{};  ///< false as soon as a fault begins to end the program
};

/// What an operation is waiting for.
struct operator_wait {
    node_id node;
    std::string problem;  ///< as a clause, if it should wait in vain
    /// The server must do that after the faults. Otherwise a command of the file may be wrong.
    bool is_duty = false;
    std::string last_error{};
};

struct operator_state {
    std::map<node_id, machine_state> machines{};
    std::uint64_t last_order = 0;
    std::size_t absent_min = SIZE_MAX;  ///< the fewest absent nodes before any change so far
    std::map<std::uint64_t, program_end> results{};  ///< by order, until the operator takes them

    std::deque<std::function<void(cluster_operator&)>>
        due{};  ///< operations that have yet to begin

    // Changes of nodes take place one at a time, in the order of their tickets.
    std::uint64_t tickets = 0;
    std::uint64_t ended_changes = 0;
    /// Of all operations that have begun and not ended, by a number in the order of their steps.
    std::map<std::uint64_t, std::optional<operator_wait>> open{};
    std::uint64_t last_operation = 0;
    /// In the future while the operator itself waits for a fixed time.
    time_point last_progress{};
    /// The first wait that has outlasted the bound of `recovers` during the steps, without a fault.
    std::optional<operator_wait> overdue{};
    bool has_failed_program = false;  ///< one has ended in a way that `exits` does not allow
    bool is_cold = false;  ///< operation_plan::cold_start has yet to succeed after a full stop
    bool is_over = false;  ///< the trial has its verdict, so all operations end

    [[nodiscard]] std::optional<operator_wait> oldest_wait() const {
        for (const auto& [number, wait] : open) {
            if (wait) return wait;
        }
        return std::nullopt;
    }

    /// Lets that machine run the operation in a fiber of its own.
    void begin(node_id operator_machine, std::function<void(cluster_operator&)> operation) {
        due.push_back(std::move(operation));
        machines.at(operator_machine).take_order({.action = machine_order::operate});
    }
};

/// The server with this name, or the first if the name is empty. In place of an absent one, returns
/// the next that is not. Requires: there is such a one.
[[nodiscard]] inline const network_host& present_server(const std::vector<network_host>& servers,
                                                        const std::string& name,
                                                        const std::set<node_id>& absent) {
    auto server =
        name.empty() ? servers.begin() : std::ranges::find(servers, name, &network_host::name);
    for (std::size_t left = servers.size(); left > 0 && absent.contains(server->node); --left) {
        if (++server == servers.end()) server = servers.begin();
    }
    return *server;
}

/// Whether the cluster is smaller than it was. It may need a later step to bring a node back.
[[nodiscard]] inline bool may_lack_member(const supervised_resources& shared) {
    return shared.operations && shared.absent.size() > shared.operations->absent_min;
}

}  // namespace partita::detail
