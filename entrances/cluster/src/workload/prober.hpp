#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cluster_control.hpp"
#include "cluster_workload.hpp"

/// What the checks of a generated workload share.
namespace partita::detail {

/// The pause between two rounds of calls doubles, because each call may start a program.
[[nodiscard]] duration pause_after(std::uint64_t round);

/// Not empty: the last server cannot leave.
[[nodiscard]] word_list present_servers(const cluster_workload&, const supervised_resources&);

/// Those of the history, apart from the first read and the final calls.
[[nodiscard]] std::vector<workloads::call> calls_so_far(live_trial&, const cluster_workload&);

/// The operations of the workload's own clients, up to a line of the history and after it.
struct split_history {
    split_history(live_trial&, const cluster_layout&, std::size_t earlier_lines,
                  bool has_final_reads = true);

    client_history earlier;
    client_history finals;
};

/// Makes one call at a time, outside the history. Requires: the workload's clients are idle.
class prober {
   public:
    prober(live_trial& trial, const cluster_layout& cluster)
        : trial_(trial), workload_(*cluster.workload), notes_(trial) {}

    struct answer {
        std::optional<client_operation> operation;  ///< nothing unless its outcome is ok
        std::string error;
    };

    [[nodiscard]] answer call(workloads::call, const std::string& server);
    /// The same for a read that the history has too; see start_recorded_read.
    [[nodiscard]] answer call_on_record(workloads::call, const std::string& server);
    /// Whether a program has failed or has broken the rules, which is the better finding.
    [[nodiscard]] bool is_decided();

   private:
    [[nodiscard]] answer await_answer();

    live_trial& trial_;
    const cluster_workload& workload_;
    note_cursor notes_;
    std::optional<probe_answer> answer_;
    bool is_decided_ = false;
};

}  // namespace partita::detail
