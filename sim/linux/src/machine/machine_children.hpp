#pragma once

#include <csignal>
#include <optional>
#include <string>
#include <utility>

#include <partita/processes/process_actor.hpp>
#include <partita/runtime/child_port.hpp>
#include <partita/runtime/node.hpp>
#include <partita/runtime/trial_resources.hpp>

#include "../../protocol/machine_records.hpp"

namespace partita::detail {

/// The faults of single processes of a machine's program.
class machine_children : public child_port {
   public:
    [[nodiscard]] bool has_children() const override { return has_children_.value_or(false); }
    void kill_child(const child_choice& choice) override { signal(choice, SIGKILL); }
    void freeze_child(const child_choice& choice) override {
        has_frozen_ = true;
        signal(choice, SIGSTOP);
    }
    void thaw_children() override {
        if (std::exchange(has_frozen_, false)) signal({}, SIGCONT);
    }

   protected:
    explicit machine_children(faulty_children targets) : targets_(targets) {}
    ~machine_children() = default;

    /// Call when all threads wait. Requires: the node has resources.
    void count_children(const protocol::idle& state, node& host) {
        const trial_resources& resources = *host.resources();
        const bool has_some = targets_ == faulty_children::all
                                  ? state.has_children != 0
                                  : targets_ == faulty_children::workers && state.has_workers != 0;
        if (std::exchange(has_children_, has_some) != has_some && resources.on_children)
            resources.on_children(host.id(), has_some);
    }

   private:
    /// Sets the job, and passes the record on.
    virtual void request_child_signal(protocol::signal_child, const std::string& name) = 0;

    void signal(const child_choice& choice, std::uint16_t number) {
        request_child_signal({.rank = choice.rank,
                              .signal = number,
                              .takes_any = targets_ != faulty_children::workers},
                             choice.name);
    }

    faulty_children targets_;
    std::optional<bool> has_children_;
    bool has_frozen_ = false;
};

}  // namespace partita::detail
