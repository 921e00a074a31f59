#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include <partita/trials/side_trials.hpp>

#include "cluster_control.hpp"

/// Ends a recovery that works hard and achieves nothing; see docs/programs/cluster-files.md.
namespace partita::detail {

/// A part of a recovery in which no client has made progress.
struct stagnation {
    std::uint64_t effort = 0;
    duration time{0};
    std::uint64_t earlier_effort = 0;  ///< of the trial, with its set-up
    bool is_near_event_bound = false;
};

/// Whether it is too expensive to wait for `bound`, the time that the recovery may take.
[[nodiscard]] bool is_running_away(const stagnation&, const undisturbed_facts&, duration bound);

/// Thrown from any wait of a watched trial.
struct runaway {
    node_id busiest;
    std::string description;
    bool is_violation = true;  ///< false if the user has allowed more time
};

/// Watches a disturbed trial for as long as it exists.
class runaway_watch final : private output_observer {
   public:
    runaway_watch(live_trial&, const cluster_layout&, supervised_resources&, duration bound);
    runaway_watch(const runaway_watch&) = delete;
    runaway_watch& operator=(const runaway_watch&) = delete;
    ~runaway_watch();

    /// Call when the recovery has ended. Ends a side trial that has begun its leaps.
    void note_end(bool has_given_up);

   private:
    struct repeated_line {
        std::uint64_t count = 0;
        std::string text;
    };
    /// The state at the first look after the last progress.
    struct mark {
        std::uint64_t progress = 0;
        std::uint64_t effort = 0;
        time_point time{};
        std::map<node_id, std::uint64_t> system_calls{};
        std::size_t logged_calls = 0;
        bool awaits_timer = false;  ///< a side trial has shown that
    };

    void on_line(node_id, std::string_view line, bool is_workload) override;
    void look();
    void skip_time(const time_skip&);
    /// A number that changes with any progress.
    [[nodiscard]] std::uint64_t progress();
    [[nodiscard]] runaway describe(const stagnation&, const undisturbed_facts&) const;
    [[nodiscard]] std::string repetitions() const;

    live_trial& trial_;
    const cluster_layout& cluster_;
    supervised_resources& shared_;
    trial_lab& lab_;
    duration bound_;
    bool is_patient_;
    output_observer* next_;  // may be null
    note_cursor notes_{trial_};
    std::uint64_t milestones_ = 0;
    std::uint64_t next_look_ = 0;  // an effort
    std::optional<mark> mark_;
    std::map<std::pair<node_id, std::uint32_t>, repeated_line> lines_;  // since then, by wording
    time_point leap_end_{};
};

}  // namespace partita::detail
