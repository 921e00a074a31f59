#pragma once

#include <string>
#include <vector>

#include "trial_draft.hpp"

namespace partita::detail {

/// What clients and an operator do in the rounds of one trial. Use it within rc::gen::exec.
class round_work {
   public:
    /// Nothing is added up to the time `first`. The arguments must outlive this.
    round_work(const search_space& space, trial_draft& draft, duration first)
        : space_(space), draft_(draft), odds_(*draft.odds), first_(first) {}

    /// Draws the load of the following bursts.
    void begin_round();
    /// For a fault of that node between those times.
    void add_around(duration begin, duration end, node_id victim);
    void add_burst(duration time);
    /// Updates that the steps wait for. Requires: trial_odds::is_paced.
    void await_updates(duration time, std::int64_t count);
    /// How many calls the current round can have in a row.
    [[nodiscard]] std::int64_t draw_count() const;
    /// A read of the latest update from that server, which may not know that it is cut off.
    void add_stale_read(duration time, node_id server);
    /// Reads of the latest updates, which a later fault could repair.
    void add_reads(duration time);
    /// Work that the server accepts but cannot finish, so that it differs from the other servers.
    void strand(duration time, node_id server);
    /// A command with calls next to it, if the trial has any.
    void add_admin(duration time, node_id server);
    /// Later rounds add nothing before that time.
    void keep_until(duration time) { first_ = time; }
    /// Writes the calls into the draft. Call once, after all its faults.
    void finish();

   private:
    void await_last_burst();
    void aim_last_burst(node_id server);
    void add_calls();
    void add_commands();
    [[nodiscard]] command draw_command(duration time);
    [[nodiscard]] std::int64_t burst_calls() const;

    const search_space& space_;
    trial_draft& draft_;
    const trial_odds& odds_;
    duration first_;
    std::vector<work_burst> bursts_;
    bool is_quiet_ = false;  // the current round
    std::string object_;
    random_source random_{*gen::seed()};  // for the functions of the application
};

}  // namespace partita::detail
