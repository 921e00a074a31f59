#pragma once

#include <optional>
#include <span>
#include <vector>

#include "trial_draft.hpp"

namespace partita::detail {

/// Where a trial has its one transition: an `admin` command, a change of a node, the return of a
/// node that lags, or the recovery from a full stop.
struct staged_transition {
    duration begin{0};
    node_id node{};  ///< none: it may involve any
    /// Those that must go next, so that a majority depends on `node`.
    std::vector<node_id> next_out{};
};

/// The first disk operation of each class in the transition. Syncs of unchanged files are left out.
[[nodiscard]] std::vector<const moment*> places_in(const staged_transition&,
                                                   std::span<const moment> trial);

/// The work of a search before it sweeps transitions, from that of its first trial.
[[nodiscard]] std::uint64_t work_before_transitions(std::uint64_t first_work);

/// Runs each transition alone in a short trial, and then once more for a kill, an error and a delay
/// at each kind of its disk operations. In a dense trial, most of those look like the usual work.
class transition_sweep {
   public:
    struct turn {
        trial_draft draft;
        std::optional<staged_transition> staged{};  ///< if so, its trial must go to learn()
    };

    /// The space must outlive this. See trial_draft::clients.
    transition_sweep(const search_space& space, std::size_t clients)
        : space_(space), clients_(clients) {}

    void begin_after(std::uint64_t work) { next_pass_ = work; }
    /// `work` is that of the whole search.
    [[nodiscard]] bool has_turn(std::uint64_t work) const;
    /// Call within rc::gen::exec. Nothing if the plan has no room for any that were left.
    [[nodiscard]] std::optional<turn> take_turn(std::uint64_t work, const application_reference&);
    /// Call for each measured trial that holds.
    void learn(const shared_origin&, const std::optional<staged_transition>&);
    void report(explore_outcome&) const;

   private:
    struct target {
        shared_origin origin;
        staged_transition staged;
        const moment* place;
        const fault_form* form;
        std::uint64_t weight;
    };

    void stage_all(const application_reference&);
    void aim_at_failovers();
    [[nodiscard]] std::optional<trial_draft> trial_at(const target&) const;

    const search_space& space_;
    std::size_t clients_;
    shared_origin first_;                     // the trial without faults
    std::shared_ptr<const trial_odds> odds_;  // of the current pass
    bool has_files_ = false;
    std::vector<turn> unstaged_;
    std::vector<target> targets_;
    std::uint64_t next_pass_ = odds::early_work;
    std::uint64_t passes_ = 0;  // that have begun
};

}  // namespace partita::detail
