#pragma once

#include <optional>
#include <string>
#include <vector>

#include <partita/processes/watching.hpp>
#include <partita/runtime/node.hpp>

#include "code/program_threads.hpp"
#include "sharing/conversation.hpp"
#include "uptime_clock.hpp"

namespace partita::detail {

/// All references must outlive the watched_machine.
struct watched_parts {
    context self;
    const node& host;
    const program& target;
    const volume_port& volume;
    program_threads& threads;
    const uptime_clock& clock;
    std::optional<conversation>& guest;  ///< empty until the first job
};

/// Connects one incarnation of a machine with the program_watcher.
class watched_machine {
   public:
    /// Requires: program_watcher is set.
    explicit watched_machine(const watched_parts&);
    watched_machine(const watched_machine&) = delete;
    watched_machine& operator=(const watched_machine&) = delete;
    ~watched_machine();

    /// Returns the guest kernel's next record that is not for the watcher. May end the trial.
    [[nodiscard]] protocol::record receive();

   private:
    /// If the watcher asks for it, halts all watched machines and ends the trial.
    void halt_if_requested();
    /// Returns false unless the record is a copy of output.
    bool pass_output(const protocol::record&);
    /// Returns a description of each thread.
    [[nodiscard]] std::vector<std::string> halt();
    [[nodiscard]] std::string name() const;

    machine_watcher& watcher_;
    watched_parts parts_;
    node_id node_;
};

}  // namespace partita::detail
