#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <partita/trials/run.hpp>

/// Recognises the events of one trial in a trial of a changed program.
namespace partita::detail::nearby {

/// The Nth event of a class, from 1.
struct class_member {
    std::uint32_t digest = 0;
    std::uint32_t ordinal = 0;
    bool operator==(const class_member&) const = default;
};

/// A message, disk operation, timer or note.
struct mark {
    std::size_t event = 0;  ///< its index in the trace
    duration time{0};
    node_id node;
    /// Its place among the events with the same label and similar content, such as the requests
    /// `POST /charges`, and among all with that label apart from the ordinal.
    std::array<class_member, 2> classes{};
    bool is_minor = false;    ///< a timer or an acknowledgement: most edits change their number
    bool is_outside = false;  ///< a message from or to a client
};

/// A moment of a trial.
struct position {
    duration time{0};
    std::size_t marks = 0;  ///< how many precede it; at a site, including that of the site
};

/// An event that preceded a position by `age`.
struct landmark {
    class_member event;
    duration age{0};
};

[[nodiscard]] bool is_same_age(duration stored, duration other);

struct marked_site {
    std::string label;
    std::size_t mark = 0;
    position place;  ///< for a site after an event, it follows the effects of that event
};

/// The nodes whose events matter. Empty: all.
using node_focus = std::vector<node_id>;
[[nodiscard]] bool is_in(const node_focus&, const mark&);

/// Returns the node at which the event of a site happens.
[[nodiscard]] node_id event_node_of(std::string_view label);

/// The events of a trial that a fault can be placed next to.
class marked_run {
   public:
    /// Requires: the outcome is that of the schedule, with a full trace and its sites.
    marked_run(const application&, const schedule&, const outcome&);

    [[nodiscard]] const std::vector<mark>& marks() const { return marks_; }
    /// The sites that belong to a mark, in the order met.
    [[nodiscard]] const std::vector<marked_site>& sites() const { return sites_; }
    /// A digest of the labels and times of all marks.
    [[nodiscard]] std::uint64_t shape() const { return shape_; }

    /// When a step began; for the number of steps, when the last ended. Nullopt if never.
    [[nodiscard]] std::optional<position> before_step(std::size_t index) const;
    /// Where a deviation of the schedule met its site. Nullopt if it did not.
    [[nodiscard]] std::optional<position> at_deviation(const site_label&) const;
    /// The moments after and before all events at that time.
    [[nodiscard]] position at_time(duration) const;
    [[nodiscard]] position before_time(duration) const;

    /// Returns the latest events before the position, then the latest messages of clients and the
    /// rarest events, which mark the progress of a program among its heartbeats.
    [[nodiscard]] std::vector<landmark> landmarks(position, const node_focus&) const;
    /// Returns the marks of a class, in order.
    [[nodiscard]] std::span<const std::size_t> members(std::uint32_t digest) const;

   private:
    using mark_index = std::map<std::string, std::size_t, std::less<>>;

    mark_index add_marks(const application&, const schedule&, const trace&);
    void add_mark(mark, std::string_view stem, std::string_view content);
    void add_steps(const schedule&, const outcome&);
    void add_sites(const schedule&, const outcome&, const mark_index&);
    [[nodiscard]] std::size_t marks_before(std::size_t event) const;

    std::vector<mark> marks_;
    std::map<std::uint32_t, std::vector<std::size_t>> members_;  // marks by class
    std::vector<marked_site> sites_;
    std::vector<position> steps_;
    std::map<std::string, position, std::less<>> deviations_;  // by site
    std::uint64_t shape_ = 0;
};

}  // namespace partita::detail::nearby
