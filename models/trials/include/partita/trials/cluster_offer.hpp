#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <partita/runtime/ids.hpp>
#include <partita/runtime/random_source.hpp>
#include <partita/schedules/schedule.hpp>

/// What a cluster file lets a search draw, in addition to faults. The search decides when things
/// happen, and the file knows their words.
namespace partita {

/// Calls of different clients that begin at nearly the same time.
struct work_burst {
    duration time{0};
    duration span{0};  ///< in which they begin
    std::uint32_t calls = 0;
    std::vector<std::string> avoided{};       ///< servers that are down
    std::optional<std::uint64_t> size_max{};  ///< of their values; nothing: any usual size
    std::optional<std::uint64_t> keys_max{};  ///< that several updates share; the same
    /// Whether the calls read what the latest updates have written, if the workload has such reads.
    bool reads_back = false;
    bool only_updates = false;  ///< unless it reads back
    /// One for each server. After a power loss, the first call of each client may only find that
    /// its connection is broken.
    bool has_few_clients = false;
    /// Unless 0, one client makes the calls in a row and repeats each after an error, and the steps
    /// wait for them. This is the time for the first, which may meet an election.
    duration within{0};
};

struct timed_command {
    duration time{0};
    command line;
};

struct cluster_offer {
    /// The servers that run from the beginning, and can have faults.
    std::vector<node_id> servers;
    /// Returns calls on few keys, in the order of their times. They follow the calls in `earlier`,
    /// and repeat none of their unique values. Null without a generated workload.
    std::function<std::vector<timed_command>(const std::vector<step>& earlier,
                                             const std::vector<work_burst>&, random_source&)>
        draw_calls{};
    bool has_several_processes = false;  ///< they share the files of one server
    bool has_cold_start = false;         ///< the file says what follows a full stop
    /// Waits until all servers are ready. Nothing if the file cannot tell.
    std::optional<command> ready_step{};

    // The steps of an operator. All of them run in the background.

    /// An `admin` step for that server. Null if the file has none.
    std::function<command(node_id server, random_source&)> draw_admin{};
    /// Upgrades or changes of the membership, in their order. Null if the file allows none.
    std::function<std::vector<command>(random_source&)> draw_changes{};
    /// The node of such a change; nothing for any other command. Null if `draw_changes` is.
    std::function<std::optional<node_id>(const command&)> changed_node{};
    /// All names that these steps can have in trial_tally::operated.
    std::vector<std::string> operations{};

    // For the examination.

    bool is_durable = true;    ///< false after the line `durable: off`
    bool can_be_read = false;  ///< a step `reads` makes calls
    /// Whether the check of the history accepts a read that lacks an acknowledged update.
    bool allows_stale_reads = true;
    /// One update for each of these servers, which replaces no data; possibly none. Null without a
    /// generated workload.
    std::function<std::vector<step>(const std::vector<step>& earlier, const std::vector<node_id>&,
                                    random_source&)>
        draw_updates{};
    /// Such steps, in which no update replaces data if the workload allows that. Null likewise.
    std::function<std::vector<step>(std::vector<step>)> without_overwrites{};

    bool has_adapters = false;  ///< each client starts one

    [[nodiscard]] bool is_replicated() const { return draw_calls && servers.size() > 1; }
    [[nodiscard]] bool expects_full_stops() const { return is_replicated() || has_cold_start; }
};

}  // namespace partita
