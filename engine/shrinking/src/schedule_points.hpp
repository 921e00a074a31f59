#pragma once

#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "marked_run.hpp"

namespace partita::detail::nearby {

/// One respect in which a schedule depends on the timing or the events of a program.
struct point {
    enum class form : std::uint8_t {
        gap,      ///< the time between two steps, even if it is 0
        site,     ///< the site of a deviation
        length,   ///< the duration of a deviation
        awaited,  ///< the ordinal of the event that a deviation waits for
    };
    form kind = form::gap;
    std::size_t index = 0;  ///< of the gap or the deviation
    node_focus focus{};
    bool begins_fault = false;
    bool ends_fault = false;
    node_focus victims{};             ///< the nodes that its fault makes faulty
    bool ends_outage = false;         ///< it ends a fault that has such nodes
    bool precedes_readiness = false;  ///< a gap before a step that waits for the servers

    [[nodiscard]] bool is_timed() const { return kind == form::gap || kind == form::length; }
};

/// A value for each point of a schedule.
struct variant {
    std::vector<duration> gaps;
    std::vector<std::optional<deviation>> deviations;  ///< absent: left out
    std::optional<std::size_t> last_gap{};             ///< the steps after it are left out
    std::optional<std::string> seed{};
    std::set<std::size_t> skips{};  ///< the step after each of these gaps is left out

    bool operator==(const variant&) const = default;
};

/// The points of a schedule, and the schedules that differ from it only in those.
class schedule_points {
   public:
    schedule_points(const application&, schedule);

    /// The gaps in order, then the points of each deviation. Stored landmarks use these indexes.
    [[nodiscard]] const std::vector<point>& all() const { return points_; }
    [[nodiscard]] const variant& original() const { return original_; }
    [[nodiscard]] const schedule& stored() const { return stored_; }
    /// The index of the step that follows a gap in the stored schedule.
    [[nodiscard]] std::size_t step_after(std::size_t gap) const { return gaps_[gap].last; }
    /// Whether its faults affect more than one node.
    [[nodiscard]] bool has_several_targets() const { return targets_.size() > 1; }
    /// Returns the variant without the steps `ready` from a gap to the next fault, and without the
    /// waits before them. Nothing if they may keep two nodes apart, or if a client needs them.
    [[nodiscard]] std::optional<variant> without_readiness(const point& gap, variant) const;

    [[nodiscard]] schedule schedule_of(const variant&) const;
    /// Returns one sentence for each difference from the stored schedule.
    [[nodiscard]] std::vector<std::string> edits_of(const variant&) const;
    /// Returns where the point is in a run of the variant, or nullopt if it was not reached.
    [[nodiscard]] std::optional<position> position_of(const point&, const variant&,
                                                      const marked_run&) const;
    /// Returns where the step after a gap has ended, in the same way.
    [[nodiscard]] std::optional<position> end_of_next_step(const point& gap, const variant&,
                                                           const marked_run&) const;
    /// Returns the variant whose steps end in the first gap, from `gap` on, that lasts until that
    /// time of its run, and as close to that time as they can.
    [[nodiscard]] variant cut_at(duration time, std::size_t gap, variant, const marked_run&) const;

   private:
    /// The stored steps from `first` to before `last`, which only let time pass.
    struct step_range {
        std::size_t first = 0;
        std::size_t last = 0;
    };

    void add_gaps(const application&);
    void add_gap(step_range, duration length);
    void add_deviation(std::size_t index);
    void add_targets(const std::vector<node_id>&);
    /// Returns the steps up to the end of a gap.
    [[nodiscard]] std::vector<step> steps_through(const variant&, std::size_t gap) const;

    schedule stored_;
    name_map hosts_;
    std::vector<step_range> gaps_;
    std::vector<point> points_;
    std::vector<node_id> targets_;
    variant original_;
};

/// Both require a timed point that the variant has.
[[nodiscard]] duration length_of(const point&, const variant&);
[[nodiscard]] variant with_length(variant, const point&, duration);

}  // namespace partita::detail::nearby
