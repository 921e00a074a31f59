#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <partita/processes/process_actor.hpp>
#include <partita/runtime/volume_port.hpp>

namespace partita {

/// Follows the machines of a trial in real time, and can end the trial early. A trial that it lets
/// finish is the same as without it. No function may throw.
class machine_watcher {
   public:
    /// A trial can begin again, for example with the site of a loop. Its machines then boot for the
    /// first time once more.
    virtual void on_boot(node_id, bool is_first) = 0;
    /// Called soon after a job has printed, even if it keeps computing. The bytes are those of one
    /// write.
    virtual void on_output(node_id, output_stream, std::string_view bytes) = 0;
    /// Called after each 20 ms of a thread's processor time, and often in between. With a reason,
    /// the trial ends as inconclusive, and its explanation has the reason and all threads.
    [[nodiscard]] virtual std::optional<std::string> reason_to_halt() = 0;
    /// The machine has lost power, or the trial has ended.
    virtual void on_shutdown(node_id, const volume_port&) = 0;

   protected:
    ~machine_watcher() = default;
};

/// Watches the machines that boot in this process and its forks, except in trials with a cache. It
/// must outlive them.
inline machine_watcher* program_watcher = nullptr;

}  // namespace partita
