#pragma once

#include <cstdint>
#include <map>

#include "shapes.hpp"

namespace partita::detail {

/// How many trials a search may have drawn and not learned from, after this many reports. Early
/// feedback matters most. Later, a wider window keeps more workers busy.
[[nodiscard]] std::uint64_t window_after(std::uint64_t trials);

/// The trials of a search that have been drawn, in the order in which it takes their reports. That
/// order depends only on the calls, so a seed gives one search with any number of workers.
class trial_window {
   public:
    /// `workers` may be null. Otherwise it runs the trials ahead, and must outlive this.
    explicit trial_window(trial_lookahead* workers) : workers_(workers) {}

    [[nodiscard]] std::size_t size() const { return trials_.size(); }
    /// Whether the next trial should be drawn now. `trials` have been reported so far.
    [[nodiscard]] bool has_room(std::uint64_t trials) const;
    /// A trial that takes long is reported later than those drawn next to it. Otherwise all workers
    /// but one would wait for it.
    void add(drawn_trial, std::uint64_t trials);

    struct taken_trial {
        drawn_trial trial;
        expected_trial ahead;  ///< keep it until the trial has run
    };
    /// Requires: size() is not 0.
    [[nodiscard]] taken_trial take();

    /// Frees the workers for other trials. They resume at the next take().
    void suspend();

   private:
    struct entry : taken_trial {
        bool is_late = false;
    };
    void expect(entry&);

    trial_lookahead* workers_;
    std::multimap<std::uint64_t, entry> trials_;  // by their place among the draws
    std::uint64_t draws_ = 0;
    std::size_t late_trials_ = 0;
    bool is_suspended_ = false;
};

}  // namespace partita::detail
