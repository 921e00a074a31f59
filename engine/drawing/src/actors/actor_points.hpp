#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "actor_sites.hpp"
#include "generate.hpp"
#include "inventory.hpp"
#include "shapes.hpp"

namespace partita::detail {

/// The inventory of a search of actors. It keeps a few trials that have reached each class of site,
/// and adds a fault to one of them. The output depends only on the seed and the sequence of calls.
class actor_points {
   public:
    /// The generator must outlive this.
    actor_points(const search_setting&, schedule_generator&);

    /// Returns true if the trial has added a point, or was the first to try one.
    bool learn(const schedule&, const trial_report&, bool is_fresh);
    /// Requires: the inventory has a point.
    [[nodiscard]] schedule draw();

    [[nodiscard]] const fault_inventory& inventory() const { return inventory_; }
    [[nodiscard]] bool has_overflowed() const { return sites_.has_overflowed(); }

   private:
    struct examined_trial {
        partita::schedule schedule;
        label_list sites;
        std::vector<actor_sites::occurrence> occurrences;  ///< refers to `sites`
        std::uint64_t trace_hash = 0;
        duration time{0};  ///< virtual
    };
    using trial_pointer = std::shared_ptr<const examined_trial>;

    /// One kind of fault at one class. It is a point once the plan has allowed it in some trial.
    struct candidate {
        std::vector<const site_action*> actions;
        std::optional<fault_inventory::point_id> id;
    };
    struct class_state {
        std::map<fault_kind, candidate> candidates;
        std::vector<trial_pointer> origins;
        std::uint64_t sightings = 0;
    };
    struct point_state {
        std::size_t class_id = 0;
        fault_kind kind{};
        trial_pointer first_origin;
        deviation first_fault;  ///< which the plan allows in `first_origin`
    };

    [[nodiscard]] std::vector<const deviation*> effective_faults(const schedule&,
                                                                 const trial_report&);
    bool note_tried(const examined_trial&, const deviation&);
    void keep_as_origin(const trial_pointer&);
    void add_points(const trial_pointer&, const actor_sites::occurrence&);
    [[nodiscard]] std::map<fault_kind, candidate> candidates_at(
        const actor_sites::occurrence&) const;
    [[nodiscard]] std::optional<schedule> with_fault(const examined_trial&, std::string_view label,
                                                     const site_action&);
    [[nodiscard]] schedule draw_at(fault_inventory::point_id);
    [[nodiscard]] schedule completed(fault_inventory::point_id, const examined_trial& origin,
                                     schedule);

    schedule_generator& generator_;
    std::vector<site_action> actions_;
    std::size_t base_faults_;
    actor_sites sites_;
    fault_inventory inventory_;
    std::vector<class_state> classes_;          // by class
    std::vector<point_state> points_;           // by point
    digest_table<std::uint64_t> trace_hashes_;  // of recent trials, by the digest of the schedule
    std::optional<schedule> next_draw_;
    random_source random_;
};

}  // namespace partita::detail
