#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <partita/schedules/search_memory.hpp>
#include <partita/trials/explore.hpp>

namespace partita::detail {

/// The trials that a search takes over from earlier ones, and leaves for later ones. Their sites
/// and times may differ after a new build, so each runs again before anything builds on it.
class search_recall {
   public:
    /// The remembered_trial::sign of a trial that has failed.
    static constexpr std::uint64_t failure_sign = UINT64_MAX;

    /// `background` is the schedule to which the search adds. It must outlive this. Leaves out
    /// the trials that the application no longer accepts.
    search_recall(const application&, const schedule& background, const search_memory&,
                  search_part);

    [[nodiscard]] bool empty() const { return waiting_.empty(); }
    /// Whether the next was kept for a rare sign. Requires: not empty().
    [[nodiscard]] bool is_next_kept() const { return waiting_.front().second.sign != 0; }
    /// Same requirement.
    [[nodiscard]] bool is_next_failure() const {
        return waiting_.front().second.sign == failure_sign;
    }
    /// Returns the trial with its digest, and with all parameters. Requires: not empty().
    [[nodiscard]] std::pair<std::uint64_t, remembered_trial> take();
    /// The trial with this digest has run.
    void note_run(std::uint64_t digest) { memory_.origins.at(digest).is_spent = true; }

    /// The earlier memory, in which the trials that have run are spent.
    [[nodiscard]] const search_memory& memory() const { return memory_; }
    /// Adds the trial to a memory, or makes it live again there.
    void add_origin(search_memory&, remembered_trial) const;
    /// Keeps a failing trial. Its fault point counts as tried, so a later search could otherwise
    /// hold without a fix.
    void note_failure(const schedule&, const violation&);
    /// Adds the kept failures to a memory.
    void add_failures(search_memory&) const;

   private:
    std::vector<std::pair<violation, schedule>> failures_;
    const schedule& background_;
    search_memory memory_;
    std::deque<std::pair<std::uint64_t, remembered_trial>> waiting_;
};

}  // namespace partita::detail
