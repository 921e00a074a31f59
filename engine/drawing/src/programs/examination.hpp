#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "shapes.hpp"

/// The lines with which a search looks for the damage that a trial's faults have done; see
/// docs/programs/cluster-files.md.
namespace partita::detail {

enum class examination_order : std::uint8_t {
    /// Restarts at once, before a sync or another server can repair the files.
    disks_first,
    /// Reads first, because a restart may repair what is wrong in memory.
    memory_first,
};

struct examined_schedule {
    partita::schedule schedule;
    bool prolongs_fault = false;  ///< the last one, so the trial differs before its examination
};

/// Nothing if the plan allows no examination, or the schedule cannot have one.
[[nodiscard]] std::optional<examined_schedule> with_examination(const search_setting&,
                                                                const schedule&, examination_order,
                                                                random_source&,
                                                                bool is_brief = false);

/// Decides which trials of a search get one. That depends only on the seed and on counted work.
class examiner {
   public:
    explicit examiner(const search_setting&);

    /// The given schedule with an examination, once, if it has faults of its own.
    [[nodiscard]] std::optional<drawn_trial> take_given();
    void consider(drawn_trial&);
    void learn(const trial_report&);
    void report(explore_outcome&) const;

   private:
    search_setting search_;
    random_source random_;
    bool is_given_due_;
    shape_counts examined_;  // with the work of the examinations alone
    shape_counts all_;       // with the rest of their own work
    std::set<std::string> answerers_;
};

}  // namespace partita::detail
