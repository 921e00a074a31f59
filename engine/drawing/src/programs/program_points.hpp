#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "fault_placer.hpp"
#include "inventory.hpp"

namespace partita::detail {

using shared_trial = std::shared_ptr<const measured_trial>;

/// When a site occurs. Each phase has its own classes.
enum class site_phase : std::uint8_t {
    first_start,
    work,
    late,           ///< after the last reply
    after_restart,  ///< of the site's node, until it has answered a client
    after_fault     ///< at any other time, if no undisturbed trial has such a site
};

/// One occurrence of a fault point.
struct chosen_point {
    fault_inventory::point_id id = 0;
    const placement_rule* rule = nullptr;
    shared_trial trial;
    const moment* place = nullptr;  ///< in `trial`
};

/// The points that a shape can use.
struct point_filter {
    std::set<site_phase> phases{site_phase::work, site_phase::late};
    std::function<bool(const placement_rule&)> has_rule{};  ///< null: any
    const measured_trial* trial = nullptr;                  ///< null: any
    std::uint32_t turns_max = UINT32_MAX;                   ///< a point must have had fewer
    bool follows_fault = false;  ///< only the activities that no undisturbed trial has
    bool is_early = false;       ///< takes an occurrence from the first half
};

/// The inventory of a search of programs, and for each point the measured trials that reach it. The
/// output depends only on the sequence of calls.
class program_points {
   public:
    /// The arguments must outlive this.
    program_points(const fault_plan& plan, const rule_list& rules, random_source& random)
        : plan_(plan), rules_(rules), random_(random) {}

    /// The phase of a moment, or nothing if it is no fault point.
    using phase_function = std::function<std::optional<site_phase>(const moment&)>;
    /// Returns the earliest moment of a new point in the trial, which has these faults, or null.
    /// For `is_divided`, see point_rank.
    const moment* add(const shared_trial&, const timed_faults&, const phase_function&,
                      bool is_divided = true);
    /// Whether an undisturbed trial has had this moment::series after its first start.
    [[nodiscard]] bool is_usual(std::uint64_t series) const { return usual_.contains(series); }

    [[nodiscard]] bool has(const point_filter&) const;
    /// Chooses the fault that is furthest behind its share, and then its point with the fewest
    /// turns.
    [[nodiscard]] std::optional<chosen_point> take_turn(const point_filter&);
    /// The fault of a turn has acted at its point.
    void note_tried(fault_inventory::point_id id) { inventory_.note_tried(id); }
    /// It has not, so the point keeps its place. `was_expected`: no other fault can explain that.
    void note_missed(fault_inventory::point_id, bool was_expected);

    [[nodiscard]] const fault_inventory& inventory() const { return inventory_; }
    [[nodiscard]] fault_inventory& inventory() { return inventory_; }
    /// How many points have not had a turn.
    [[nodiscard]] std::size_t waiting() const;
    /// For each point that has not been tried, a trial that a later search would not run by itself.
    [[nodiscard]] std::vector<shared_trial> origins_of_untried() const;

   private:
    struct occurrences {
        shared_trial trial;
        std::vector<const moment*> places;  ///< by time; not empty
    };
    struct point {
        const placement_rule* rule;
        site_phase phase;
        bool follows_fault;
        occurrences first;
        occurrences latest{};
        std::uint32_t misses = 0;        ///< that no other fault explains
        std::uint32_t hidden_turns = 0;  ///< the other misses
        std::uint32_t first_occurrence_turn = 1;
    };
    /// The classes of one service, sort of site and phase.
    using class_group = std::tuple<std::string, std::string_view, site_phase>;
    using class_members = std::map<std::string, std::vector<const moment*>>;

    [[nodiscard]] std::map<class_group, class_members> classes_in(const measured_trial&,
                                                                  const phase_function&);
    [[nodiscard]] bool is_tried_in(site_phase, const moment&, const placement_rule&) const;
    void add_point(const fault_point&, std::size_t rivals, point, bool is_divided);
    [[nodiscard]] bool passes(fault_inventory::point_id, const point_filter&) const;
    [[nodiscard]] std::size_t occurrence_for(fault_inventory::point_id, std::size_t count);
    [[nodiscard]] const placement_rule* next_rule(const point_filter&);

    const fault_plan& plan_;
    const rule_list& rules_;
    random_source& random_;
    fault_inventory inventory_;
    std::vector<point> points_;  // by id
    std::set<std::uint64_t> usual_;
    std::set<std::uint64_t> in_work_;  // those of them that occur while clients work
    std::map<class_group, std::set<std::uint64_t>> named_;  // the series with a class of their own
    std::vector<std::int64_t> credits_;                     // by index in rules_; see next_rule()
};

}  // namespace partita::detail
