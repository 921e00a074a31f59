#pragma once

#include <cstdint>
#include <vector>

#include "trial_draft.hpp"

namespace partita::detail {

/// The moments at which trials have first differed from the same trials on the base. The changed
/// code has had an effect by then, which a long trial mostly repairs or overwrites.
class changed_moments {
   public:
    explicit changed_moments(const search_space& space) : space_(space) {}

    /// Runs the trial on the base, unless such trials have had their share of the search's `work`.
    void compare(const shared_origin&, const trial_report&, std::uint64_t work);

    /// Of the work, in the unit of odds::dense_share. 0 until a trial has differed.
    [[nodiscard]] std::uint64_t share() const;
    /// A trial that is an earlier one up to such a moment, and ends soon after it. Call within
    /// rc::gen::exec. Requires: share() is above 0.
    [[nodiscard]] trial_draft take_turn();

   private:
    struct entry {
        shared_origin trial;
        std::size_t index = 0;  ///< of its moments
        std::int64_t turns = 0;
    };

    void keep(entry);
    /// The entry's moment, or one of the next sites of its node.
    [[nodiscard]] const moment& draw_site(const entry&) const;
    [[nodiscard]] const fault_form* draw_interruption(const moment&) const;

    const search_space& space_;
    std::vector<entry> entries_;
    std::uint64_t base_work_ = 0;
    std::uint64_t comparisons_ = 0;
};

}  // namespace partita::detail
