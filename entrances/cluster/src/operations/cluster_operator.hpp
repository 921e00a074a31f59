#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include <partita/runtime/fiber_context.hpp>
#include <partita/trials/supervision.hpp>

#include "cluster_layout.hpp"
#include "operator_state.hpp"

namespace partita::detail {

enum class node_change : std::uint8_t { upgrade, downgrade, join, leave, replace };
[[nodiscard]] std::string_view word_for(node_change);

/// Carries out one operation in a fiber of the machine `admin`. It repeats each part until
/// that succeeds, so the end of the trial decides when it has waited too long.
class cluster_operator {
   public:
    /// The arguments must outlive this. Requires: the cluster has operations.
    cluster_operator(fiber_context&, const cluster_layout&, supervised_resources&);

    // Call only one of these. The first two return why they have failed, or an empty text.

    /// Runs the command once. Requires: the plan has it, and `server` is empty or one of those that
    /// can be operated.
    [[nodiscard]] std::string administer(const std::string& name, const std::string& server);
    /// The same for a check, which is not counted and judges the result itself.
    [[nodiscard]] std::string try_command(const std::string& name, const std::string& server);
    /// Waits for all earlier changes first. Requires: the plan of the node allows it.
    [[nodiscard]] std::string change(node_change, node_id);
    /// Runs operation_plan::cold_start.
    void start_cluster();

   private:
    /// Thrown at operator_state::is_over.
    struct trial_over {};

    /// Counts the operation under that name.
    std::string perform(const std::string& name, const std::function<std::string()>& body);
    /// Returns why the change makes no sense now, or an empty text.
    [[nodiscard]] std::string obstacle_to(node_change, const cluster_host&) const;
    void switch_version(const cluster_host&, bool is_upgrade);
    void take_out(const cluster_host&);
    void bring_in(const cluster_host&);
    void replace(const cluster_host&);

    void stop(const cluster_host&);
    void start(const cluster_host&);
    /// `occasion` follows `after`.
    void await_ready(const cluster_host&, const std::string& occasion, duration margin);
    void await_other_members(const cluster_host&);
    /// Runs the node's `ready` commands, and returns the first problem.
    [[nodiscard]] std::string probe(const cluster_host&);
    void set_up_disk(const cluster_host&);
    void run_hooks(const cluster_host&, membership_hook);

    /// Returns why the command has failed, or an empty text.
    [[nodiscard]] std::string run(node_id machine, const word_list& command, duration time_max);
    /// Nothing if the machine is down, or loses power before it has a result.
    [[nodiscard]] std::optional<program_end> order(node_id, machine_order,
                                                   duration time_max = duration::max());
    void order_until_done(node_id, machine_order::kind);
    /// `attempt` gets the number of the earlier ones, and returns as run() does.
    void repeat(const std::function<std::string(std::uint64_t)>& attempt);
    void announce(operator_wait);
    void pause(duration);
    void note(const std::string& action);

    [[nodiscard]] machine_state& machine(const cluster_host&) const;
    /// Whether the workload can select this server, and all the first ones have listened.
    [[nodiscard]] bool gets_calls(node_id) const;
    [[nodiscard]] bool runs(node_id) const;
    /// The servers that are members now, apart from that one unless it is the only one.
    [[nodiscard]] std::vector<network_host> contacts(node_id except = {}) const;

    fiber_context& self_;
    const cluster_layout& cluster_;
    supervised_resources& shared_;
    operator_state& state_;
    std::uint64_t number_;  // in operator_state::open
};

}  // namespace partita::detail
