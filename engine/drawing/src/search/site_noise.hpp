#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <partita/text/digest_table.hpp>

#include "trial_draft.hpp"

namespace partita::detail {

/// One sort may have far more types of site than the other. A choice without sites is like `any`.
enum class site_choice : std::uint8_t {
    any,
    disk,
    messages,
    one_update,  ///< as `disk`, but only the first sites of a type
};

/// Faults at sites that a trial may or may not reach, with a rate for each type of site.
class site_noise {
   public:
    explicit site_noise(const search_space& space) : space_(space) {}

    void learn(const known_trial&);

    // Call these within rc::gen::exec. The draft remains equal to its origin in the `earlier`
    // moments.

    /// Many faults that make no node faulty, such as lost and late messages.
    void add_light(trial_draft&, std::span<const moment> earlier = {}) const;
    /// A few that leave work half done.
    void add_heavy(trial_draft&, std::span<const moment> earlier = {}) const;

    /// One kind of fault at a few types of site, of which the node may reach one within that time.
    [[nodiscard]] std::optional<drafted_fault> ambush(const trial_draft&, node_id, time_window,
                                                      site_choice) const;

   private:
    /// The sites that differ only in their ordinal.
    struct series {
        moment sample;
        bool has_alias = false;
        // Totals of the trials that have had such a site.
        std::int64_t sites = 0;
        std::int64_t rounds = 0;
        std::uint64_t trials = 0;
        std::uint64_t last_trial = 0;

        /// About how many sites the draft will have.
        [[nodiscard]] std::int64_t count_in(const trial_draft&) const;
    };
    struct site_type {
        site_choice sort = site_choice::any;
        std::set<std::size_t> forms;
        std::map<std::string, series, std::less<>> stems;
    };
    struct source {
        const site_type* type;
        const fault_form* form;
        std::uint64_t weight = 1;
        std::uint64_t hits = 0;  ///< of ambushes
    };
    class ordinals;

    /// Of `heavy_`. With a form, the others get 0.
    [[nodiscard]] rc::Gen<std::size_t> any_source(site_choice = site_choice::any,
                                                  const fault_form* = nullptr) const;
    [[nodiscard]] series* series_of(const site_class&, const moment&);
    [[nodiscard]] std::optional<drafted_fault> fault_in(const series&, const fault_form&,
                                                        const trial_draft&) const;

    const search_space& space_;
    std::map<std::string, site_type> types_;
    std::map<std::size_t, std::vector<source>> light_;  // by the index of their form
    digest_table<series*> series_;                      // null for one that has no room
    std::uint64_t trials_ = 0;
    std::vector<source> heavy_;
};

}  // namespace partita::detail
