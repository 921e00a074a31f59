#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include <partita/runtime/ids.hpp>
#include <partita/runtime/random_source.hpp>

namespace partita::detail {

struct percent_chance {
    std::uint32_t percent;

    [[nodiscard]] bool operator()(random_source& random) const {
        constexpr std::uint32_t whole = 100;
        return random.chance(percent, whole);
    }
};

/// The odds of a random search of programs. The weight of each fault is in the row of its kind.
/// `tools/bench bugs --public` shows the trials and finds of each shape.
struct program_search_odds {
    using milliseconds = std::chrono::milliseconds;
    using seconds = std::chrono::seconds;

    // The weights of the shapes.
    std::uint32_t one_point = 10;
    /// After a failure. The more faults a trial has, the likelier it ends at that bug again.
    std::uint32_t one_point_after_find = 60;
    std::uint32_t several_points = 22;
    std::uint32_t filled = 30;
    std::uint32_t slow_disks = 25;  ///< has few turns
    std::uint32_t stuck_disk = 25;  ///< the same
    std::uint32_t together = 8;
    std::uint32_t repeated = 7;
    std::uint32_t for_operations = 4;
    std::uint32_t recovery = 8;
    /// While a site that only a recovery has is waiting for its first kill.
    std::uint32_t new_recovery = 35;
    /// The weight of extensions rises from the first of these to the second. Half of the rise has
    /// happened after `extension_trials`.
    std::uint32_t first_extensions = 4;
    std::uint32_t last_extensions = 60;
    std::uint64_t extension_trials = 2'000;
    /// In addition, while a sign is new in a system that seldom shows one; see kept_trials.
    std::uint32_t extension_burst = 400;
    std::uint32_t grown = 30;  ///< within their share of the work
    /// The second applies while few of the points that are known wait for a turn.
    std::uint32_t recalled = 15;
    std::uint32_t needed_recalled = 200;
    std::uint32_t recalled_failure = 10'000'000;  ///< precedes all others
    std::uint32_t first_start = 4;
    std::uint32_t new_first_start = 100;  ///< at first; it falls to `first_start`
    std::uint32_t judged_first_start = 30;
    std::uint32_t other_kinds = 6;
    std::uint32_t each_sync = 6;
    std::uint32_t each_sync_of_one_node = 40;  ///< which has nothing but its disk
    std::uint32_t idle_reset = 3;
    std::uint32_t idle_reset_of_one_node = 40;  ///< whose connections are those of clients
    std::uint32_t stalls = 10;
    std::uint32_t stalls_in_fault = 6;
    /// While code that only a fault reaches has had few stalls.
    std::uint32_t new_stalls_in_fault = 40;
    // Where the search draws the workload too, which is mostly that of a store.
    std::uint32_t after_reply = 10'000;  ///< has few turns, and takes them at once
    std::uint32_t each_sync_of_store = 100;
    std::uint32_t work_in_fault = 8;
    /// With the property `availability`. The second applies until each node has had each fault.
    std::uint32_t outage = 6;
    std::uint32_t new_outage = 150;

    // With existing tests, until each has been tried. A trial of the other shapes costs more.
    std::uint32_t each_call = 900;
    std::uint32_t call_pairs = 200;

    // When things begin, in trials with faults. Cheap and common bugs come first.
    std::uint64_t tears_after = 5;
    std::uint64_t recoveries_after = 10;
    std::uint64_t other_values_after = 6;  ///< and between two values
    std::uint64_t other_seed_after = 12;
    std::uint64_t idle_time_after = 16;
    std::uint64_t first_start_after = 20;
    std::uint64_t first_starts_per_halving = 5;
    /// One in this many trials with a power loss leaves the first files of the servers unsynced.
    std::uint64_t power_losses_per_unsynced_setup = 2;
    std::uint64_t surveys_after = 32;
    std::uint64_t bursts_after = 16;
    std::uint64_t growth_after = 200;  ///< at the earliest
    /// From then on, the most that a trial may grow rises by one with each of these.
    std::uint64_t trials_per_growth = 16;
    std::uint32_t growth_max = 100;
    std::uint64_t work_per_grown_work = 3;
    std::uint64_t long_stalls_after = 200;
    std::uint64_t stuck_disks_after = 32;
    std::uint64_t trials_per_stuck_disk = 16;
    std::uint64_t trials_per_seed = 24;
    /// Between two worlds that repeat the set-up for another seed.
    std::uint64_t trials_per_setup = 72;
    /// From this work on, which is about half a second, repeating a set-up has a share of the work.
    std::uint64_t expensive_setup_work = 250'000;
    std::uint64_t work_per_setup_work = 8;
    /// How many trials are drawn from the first alone; see spare_trials.
    std::size_t spares = 192;
    /// If the steps start the clients, each of these turns tries other steps.
    std::uint64_t turns_per_workload = 4;

    // Within a trial.
    percent_chance latest_world{60};
    percent_chance first_occurrence{40};  ///< in the first turn of a point, and not in its second
    percent_chance first_occurrence_again{20};
    percent_chance early_end{75};
    percent_chance kind_in_filling{50};
    percent_chance one_service_in_filling{60};
    percent_chance one_kind_in_filling{35};
    percent_chance between_events{40};  ///< for a fault that has only a time
    percent_chance overlap_in_filling{40};
    percent_chance together_in_filling{20};
    percent_chance filling_after_together{50};
    percent_chance rotation{35};
    percent_chance only_two_together{50};
    percent_chance end_together{50};
    percent_chance repeats_at_sites{33};       ///< and not at times
    percent_chance nearly_all_operations{50};  ///< and not a few
    percent_chance work_within_fault{50};      ///< and not around its end
    percent_chance other_kind_at_site{67};
    percent_chance faults_after_other_kind{40};
    percent_chance second_other_kind{25};
    percent_chance spare{45};            ///< of the shapes "several points" and "filled"
    percent_chance from_first_news{20};  ///< in an extension, and not from its rarest sign
    percent_chance early_in_extension{65};
    percent_chance earlier_sign{25};  ///< an extension tries to reach its sign at an earlier site
    /// Among the trials with stalls and faults. The others have places of undisturbed trials.
    percent_chance surveyed_fault{80};
    percent_chance long_stalls_in_fault{50};
    percent_chance jitter_with_seed{50};
    /// Among the trials with stalls, until each place has had them.
    percent_chance long_stalls{35};
    /// Among those trials too, where a machine has connections with itself.
    percent_chance loopback_faults{15};
    percent_chance exchange_stall{40};  ///< for a test whose body is known
    /// The weight of a fault falls with each round of its points, at most by this factor.
    std::uint32_t repeat_divisor = 4;
    std::int64_t points_max = 6;
    std::size_t filling_max = 16;
    std::int64_t extension_points_max = 4;
    percent_chance dense_extension{60};  ///< with these two bounds, if the workload is long enough
    std::int64_t dense_extension_points_max = 16;
    duration dense_extension_length = milliseconds(100);
    std::int64_t repeats_min = 3;
    std::int64_t repeats_max = 10;
    std::int64_t repeat_stride_max = 3;  ///< in ordinals of the site
    std::uint64_t losses_after_replies = 3;
    /// A tear does no harm if it spares the changed bytes, so one turn is not enough.
    std::uint32_t tears_per_sync = 4;
    std::uint32_t resets_per_idle_class = 4;
    /// A trial with many faults draws one of these as the longest, so that clients still get
    /// answers.
    std::array<duration, 6> length_bounds{seconds(1), seconds(3), seconds(4),
                                          seconds(5), seconds(8), seconds(30)};
    // A trial draws one value of each of these.
    std::array<duration, 4> filling_gaps_max{milliseconds(300), seconds(1), seconds(1), seconds(3)};
    std::array<duration, 3> repeat_gaps_max{milliseconds(200), seconds(1), seconds(3)};
    std::array<duration, 4> disk_delays{milliseconds(3), milliseconds(10), milliseconds(20),
                                        milliseconds(50)};
    std::array<duration, 2> stuck_lengths{seconds(7), seconds(12)};  ///< outlast usual timeouts
    std::array<duration, 2> reaches_after_output{milliseconds(10), milliseconds(500)};
    /// One trial lasts this much longer than its clients, to see timers of up to a minute.
    duration idle_time = seconds(65);
};
inline constexpr program_search_odds program_odds{};

/// The odds for several servers with a generated workload, and for the steps of an operator. Such
/// trials are few and expensive, so each must do much.
struct cluster_search_odds {
    using milliseconds = std::chrono::milliseconds;
    using seconds = std::chrono::seconds;

    // A search begins with calls that overlap, and then with partitions: of Jepsen's findings, most
    // need only the first, and most of the others the second.
    std::uint64_t first_dense_worlds = 2;
    std::uint64_t first_partitions = 2;
    std::uint64_t first_operations = 2;
    std::uint64_t long_faults_after = 6;  ///< trials with faults
    std::uint64_t losses_after = 8;       ///< the same, for "after a reply"
    std::uint64_t first_operated_world = 6;
    std::uint64_t turns_per_operated_world = 12;

    // The weights of the shapes: in their first turns, and later.
    std::uint32_t new_rounds = 1'000'000;
    std::uint32_t new_full_stop = 50'000;
    std::uint32_t new_operations = 50'000;
    std::uint32_t rounds = 110;
    std::uint32_t full_stop = 30;
    std::uint32_t operations = 90;
    std::uint32_t long_fault = 40;  ///< within their share of the work
    std::uint64_t work_per_long_work = 5;
    /// In place of program_search_odds::each_sync_of_store: a replica hides what one disk loses.
    std::uint32_t each_sync = 15;

    // Within a trial.
    percent_chance dense_world{67};
    percent_chance hub_first{75};
    percent_chance partition_in_rounds{50};
    percent_chance admin_in_fault{60};  ///< for the victim, just after its fault has begun
    /// A trial draws one of these. The last is for an operator who repeats a failing command.
    std::array<percent_chance, 4> admins_with_burst{{{0}, {25}, {25}, {100}}};
    percent_chance admin_for_victim{70};       ///< of those, during a fault
    percent_chance changes_in_operations{75};  ///< if the file has `admin` lines too
    percent_chance fault_in_change{35};
    percent_chance fault_after_change{40};
    percent_chance same_node_after_change{50};
    percent_chance calls_after_full_stop{50};  ///< which can hide a lost value
    percent_chance calls_after_last_fault{75};
    std::size_t rounds_max = 5;
    std::int64_t burst_calls_min = 2;
    std::int64_t burst_calls_max = 6;
    std::int64_t dense_bursts = 14;
    std::size_t late_bursts_max = 8;
    std::int64_t bursts_per_wait_max = 4;
    duration round_length_max = seconds(12);
    std::array<duration, 4> burst_spans{milliseconds(0), milliseconds(2), milliseconds(10),
                                        milliseconds(100)};
    /// From the beginning of a fault or a change to what follows it, at most.
    std::array<duration, 3> reactions{milliseconds(20), milliseconds(400), seconds(2)};
    std::array<duration, 3> rests{milliseconds(500), seconds(3), seconds(6)};
    /// Runtimes hide most of their timers from the kernel, so a long fault outlasts these anyway.
    duration timer_min = seconds(60);
};
inline constexpr cluster_search_odds cluster_odds{};

}  // namespace partita::detail
