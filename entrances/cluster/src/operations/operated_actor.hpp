#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include <partita/processes/process_actor.hpp>
#include <partita/trials/supervision.hpp>

#include "cluster_layout.hpp"
#include "operator_state.hpp"

namespace partita::detail {

/// The part of a machine's actor that carries out the orders of the operator, and follows the
/// host of the containers. In a cluster without either it does nothing.
class operated_actor : public process_actor {
   protected:
    /// `usual` is the program of the host, with all settings. The other arguments must outlive
    /// this.
    operated_actor(const cluster_layout&, const program& usual, node_id, supervised_resources&);

    /// Call first in each incarnation.
    void accept_orders(context&);
    /// Returns false for a message that is no order.
    [[nodiscard]] bool receive_order(context&, const envelope&);
    /// Call before each start of a server's program.
    void select_command();
    /// That of the last start.
    [[nodiscard]] const word_list& current_command() const { return command_; }

    [[nodiscard]] bool is_ordered(job_id job) const { return jobs_.contains(job); }
    // These two require is_ordered().
    void on_ordered_line(job_id, output_stream, std::string_view line);
    void on_ordered_exit(job_id, program_end);

    /// Lasts for the whole trial if the cluster has operations.
    [[nodiscard]] machine_state& state() { return *state_; }
    [[nodiscard]] bool may_restart() const override { return !state_->is_held; }

    [[nodiscard]] bool defers_restart(context&) override;
    void on_host_event(host_event) override;
    /// How long this incarnation must wait for an operator to start it. Requires: accept_orders().
    [[nodiscard]] duration start_delay() const { return start_delay_; }

    virtual void boot_once(context&) = 0;
    virtual void start(context&) = 0;
    /// The actor now has another machine, which is booted and has no jobs.
    virtual void on_new_machine(context&) = 0;
    /// Follows that after the fault `recreate`.
    virtual void on_new_container(context& self) { start(self); }

   private:
    struct ordered_job {
        std::uint64_t order = 0;
        std::deque<std::string> last_output{};
    };

    void follow_host();
    void recreate(context&);
    void carry_out(context&, const machine_order&);
    void renew(context&, bool keeps_own_volumes);
    void note_full_stop();

    const cluster_layout& cluster_;
    const cluster_host& host_;
    program usual_;
    supervised_resources& shared_;
    machine_state own_state_;  // if there is no operator
    machine_state* state_;
    word_list command_;
    duration start_delay_{0};
    std::map<job_id, ordered_job> jobs_;
    std::shared_ptr<void> lifetime_ = std::make_shared<bool>();  // for those that call from outside
};

}  // namespace partita::detail
