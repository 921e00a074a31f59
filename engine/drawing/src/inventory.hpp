#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <partita/runtime/ids.hpp>
#include <partita/trials/explore.hpp>

namespace partita::detail {

/// A kind of fault at a class of site, in the words of a report.
struct fault_point {
    std::string fault;  ///< `power loss`
    std::string sites;  ///< the sort of the class, in the plural: `kinds of disk operation`
    std::string name;   ///< of the class: `db: sync *.log`

    auto operator<=>(const fault_point&) const = default;
};

/// The fault points that the trials of a search have shown, and what each has had. Actors and
/// programs differ in their classes of site and in how they place a fault, not in this. The output
/// depends only on the sequence of calls.
class fault_inventory {
   public:
    /// Counts from 0, in the order of add().
    using point_id = std::size_t;

    /// Takes over what earlier searches have tried. Of the other points, those of `part` get their
    /// turns first. Call before add().
    void recall(const search_memory&, search_part);
    void remember(search_memory&) const;

    /// Returns the earlier id if the point is known.
    point_id add(const fault_point&);
    [[nodiscard]] std::size_t size() const { return entries_.size(); }

    [[nodiscard]] std::uint32_t turns_of(point_id id) const { return entries_.at(id).turns; }

    /// Counts a turn that the caller has chosen.
    void count_turn(point_id);

    /// A fault has acted at the point.
    void note_tried(point_id);
    [[nodiscard]] bool is_tried(point_id id) const { return entries_.at(id).is_tried; }
    [[nodiscard]] bool is_complete() const { return tried_ == entries_.size(); }

    /// How many points only earlier searches have tried.
    [[nodiscard]] std::uint64_t earlier_points() const { return earlier_.size() - tried_again_; }
    /// By fault and sort of site. Includes all that earlier searches have seen.
    [[nodiscard]] std::vector<point_counts> counts() const;

   private:
    struct entry {
        std::uint32_t turns = 0;
        bool is_tried = false;
        bool is_only_remembered = false;  ///< that it was tried
    };

    std::map<fault_point, point_id> ids_;
    std::vector<entry> entries_;
    std::size_t tried_ = 0;
    std::map<fault_point, std::uint32_t> earlier_;  // with their turns
    std::size_t tried_again_ = 0;                   // of those
    std::set<fault_point> earlier_untried_;
    search_part part_;
};

}  // namespace partita::detail
