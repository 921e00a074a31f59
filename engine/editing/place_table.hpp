#pragma once

#include <array>
#include <map>
#include <string>
#include <vector>

#include <partita/faults/generators.hpp>
#include <partita/runtime/thread_site_port.hpp>
#include <partita/schedules/trial.hpp>

/// Call the functions that draw within rc::gen::exec.
namespace partita::detail {

/// A place that surveys have reached, with the visits of all threads first, then those of each.
using surveyed_place = std::vector<place_visits>;

/// The places of one node, for drawing stalls.
class place_table {
   public:
    /// Merges the visits with those of earlier surveys.
    void add(const place_visits&);

    [[nodiscard]] const std::map<std::string, surveyed_place>& places() const { return places_; }
    [[nodiscard]] std::size_t count(place_kind kind) const {
        return lists_.at(index_of(kind)).size();
    }
    /// The places in the program's own code.
    [[nodiscard]] std::size_t own_count() const { return own_count_; }
    [[nodiscard]] bool has_own_code() const { return own_count_ != 0; }
    /// Requires: it has a place.
    [[nodiscard]] place_kind draw_kind() const;
    /// Draws a group first, often of the program's own code, so that the runtime of its language
    /// does not get most stalls.
    /// Requires: it has a place of this kind.
    [[nodiscard]] const surveyed_place& draw_place(place_kind) const;
    /// Each place of the kind is equally likely. Requires: it has one.
    [[nodiscard]] const surveyed_place& draw_any_place(place_kind) const;

   private:
    using place_groups = std::map<std::uint64_t, std::vector<const surveyed_place*>>;

    [[nodiscard]] static std::size_t index_of(place_kind kind) {
        return static_cast<std::size_t>(kind);
    }

    std::map<std::string, surveyed_place> places_;
    // By kind: all places, and those of the program's own code.
    std::array<place_groups, place_kinds> groups_;
    std::array<place_groups, place_kinds> own_groups_;
    std::array<std::vector<const surveyed_place*>, place_kinds> lists_;
    std::size_t own_count_ = 0;
};

/// The shortest of a range of lengths, which ends at eight times that.
[[nodiscard]] duration draw_stall_scale();
[[nodiscard]] duration draw_stall_length(duration scale);

/// From 0 to `count` - 1. Half of the draws favour small numbers: many races are at a first use.
[[nodiscard]] std::uint64_t draw_offset(std::uint64_t count);
[[nodiscard]] site_label label_of(const place_visits&, std::uint64_t ordinal);

/// Returns the labels of one visit, or of up to `count_max` successive ones.
[[nodiscard]] std::vector<site_label> draw_visits(const surveyed_place&, std::uint64_t count_max);

/// Adds a stall, unless the schedule has one at that site.
void add_stall(schedule&, const site_label&, duration length);

}  // namespace partita::detail
