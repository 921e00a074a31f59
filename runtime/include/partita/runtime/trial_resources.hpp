#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/runtime/ids.hpp>

namespace partita {

class machine_inspector;
struct call_log;
struct program_failure;
namespace detail {
class shared_volumes;
}  // namespace detail

/// What the machines of one trial keep for later trials. It changes only what a trial costs.
struct trial_cache {
    std::shared_ptr<void> content;
    /// Set by a machine that could not continue from the cache. Its trial must run again without.
    bool has_failed = false;
};

/// Receives the lines that programs print. They are in a trace only on request.
class output_observer {
   public:
    /// `is_workload`: false for the output of a set-up command or a probe.
    virtual void on_line(node_id, std::string_view line, bool is_workload) = 0;

   protected:
    ~output_observer() = default;
};

/// What the machines of one simulated trial share.
struct trial_resources {
    trial_cache* cache = nullptr;  ///< null: each program runs from its beginning
    output_observer* output = nullptr;
    machine_inspector* inspector = nullptr;  ///< see partita/processes/inspection.hpp
    /// Ends all faults, and lets none begin for this long. May be empty.
    std::function<void(duration)> suspend_faults{};
    /// What their programs have done, in units of about one system call. The cache has no effect.
    std::uint64_t work = 0;
    /// See trace::attach_failure. May be empty.
    std::function<void(std::shared_ptr<const program_failure>)> attach_failure{};
    /// Called only if the trial does not hold. Each returns what its machine has met that may be
    /// the cause. Unlike notes, warnings are no part of the trace hash.
    std::vector<std::function<std::vector<std::string>()>> warnings{};
    /// The same for calls that a machine has refused on request. These are called for every trial,
    /// because one that holds shows that its programs do without the call.
    std::vector<std::function<std::vector<std::string>()>> refusals{};
    /// False from the moment of a power loss, although the handler of the node runs on.
    std::function<bool(node_id)> is_up{};
    std::shared_ptr<detail::shared_volumes> volumes{};  ///< set by the first machine that has one
    /// What programs have done before the body of a test. `work` has only a small part of it.
    std::uint64_t start_work = 0;
    /// How often a thread of a program has woken or started another, since that body began.
    std::uint64_t wakeups = 0;
    /// Called when child_port::has_children() of a node changes. May be empty.
    std::function<void(node_id, bool)> on_children{};
    std::uint64_t output_hash = 0;  ///< see trial_report
    bool is_timed_out = false;      ///< the same
    /// The longest timer or timeout, up to ten minutes, that was set while a program was running.
    duration longest_timer{0};
    /// A program has read random bytes, the date, or a directory whose order follows the seed.
    bool uses_chance = false;
    std::shared_ptr<call_log> calls{};  ///< set by the first machine that logs its calls
    /// The names of existing tests, and when each began. See trial_timeline::tests.
    std::vector<std::pair<std::string, time_point>> test_starts{};
    std::map<node_id, std::uint64_t> system_calls{};     ///< by machine
    std::map<node_id, std::uint64_t> work_by_machine{};  ///< since the end of the set-up
    bool has_drawn = false;                              ///< an actor has called context::random()
};

}  // namespace partita
