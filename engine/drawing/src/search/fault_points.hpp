#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "inventory.hpp"
#include "site_noise.hpp"
#include "trial_draft.hpp"

namespace partita::detail {

/// Adds the fault at that moment of the origin, if the plan allows it. Call within rc::gen::exec.
bool add_fault_at(const search_space&, trial_draft&, const fault_form&, const moment&,
                  const known_trial& origin, std::optional<std::size_t> point = {});

/// The classes of site that trials have shown, and how to reach each again. A generator is valid
/// until the next call of learn().
class fault_points {
   public:
    explicit fault_points(const search_space& space) : noise(space), space_(space) {}

    /// Returns whether the trial has shown a new point.
    bool learn(const shared_origin&);
    [[nodiscard]] bool has_points(bool in_first_start) const;
    [[nodiscard]] bool has_kind(fault_kind) const;
    [[nodiscard]] bool has_overflowed() const { return classes_.size() == classes_max; }

    /// One that has had few turns. Requires: has_points().
    [[nodiscard]] rc::Gen<std::size_t> due_point(bool in_first_start) const;
    /// A trial that is an earlier one up to a fault at the point, unless the plan has no room
    /// there.
    [[nodiscard]] rc::Gen<std::optional<trial_draft>> trial_at(std::size_t point) const;

    fault_inventory inventory;
    site_noise noise;

   private:
    static constexpr std::size_t classes_max = 2'048;  // names may contain keys or random words
    /// The same write can be harmless in normal work and fatal in a recovery.
    enum class phase : std::uint8_t {
        first_start,
        setup,
        work,
        after_restart,
        after_fault,
        after_rest
    };
    struct occurrences {
        shared_origin trial;
        std::vector<const moment*> places;  ///< by time; not empty
        std::int64_t earlier_rounds = 0;    ///< before the first
    };
    struct known_class {
        fault_points::phase phase;
        std::vector<occurrences> origins{};  ///< a few, by their faults; not empty
        std::uint64_t sightings = 0;
        std::map<std::string, std::size_t> points{};  ///< by the name of their form
    };
    struct point {
        const known_class* sites;
        const fault_form* form;
        std::uint64_t weight;  ///< which its family shares
        const std::uint64_t* family_size;
    };
    using class_key = std::pair<std::uint64_t, phase>;

    [[nodiscard]] std::map<class_key, std::vector<const moment*>> classes_in(const known_trial&);
    void credit_ambushes(const known_trial&,
                         const std::map<class_key, std::vector<const moment*>>&);
    void add_points(known_class&, const known_trial&, const moment& sample);

    const search_space& space_;
    std::map<class_key, known_class> classes_;
    std::map<std::string, std::uint64_t> family_sizes_;
    std::set<std::string> main_families_;  // those of the undisturbed trial
    bool has_learned_ = false;
    std::set<std::uint64_t> usual_;  // the series of trials without faults
    std::vector<point> points_;      // by their id in the inventory
};

}  // namespace partita::detail
