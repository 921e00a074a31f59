#pragma once

#include <algorithm>
#include <boost/icl/interval_set.hpp>
#include <boost/icl/right_open_interval.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include <partita/runtime/plumtree.hpp>

// What plumtree knows of one stream of broadcasts.
namespace partita {
namespace detail {

/// Of positions: the lower halves of the numbers of broadcasts.
using position_range = boost::icl::right_open_interval<std::uint64_t>;
using position_set = boost::icl::interval_set<std::uint64_t, std::less, position_range>;

inline constexpr std::uint64_t positions_max = UINT32_MAX;

[[nodiscard]] inline std::uint64_t position_of(const broadcast_id& id) {
    return id.number & positions_max;
}
/// The id of that position in the stream of `id`. Position 0 identifies the stream.
[[nodiscard]] inline broadcast_id at_position(const broadcast_id& id, std::uint64_t position) {
    return {id.root, (id.number & ~positions_max) | position, id.topic};
}
[[nodiscard]] inline position_range positions_of(const broadcast_range& range) {
    const std::uint64_t first = position_of(range.first);
    return {first, std::min(first + range.count, positions_max)};
}
inline void append_ranges(std::vector<broadcast_range>& out, const broadcast_id& stream,
                          const position_set& positions) {
    for (const position_range& each : positions) {
        out.push_back({at_position(stream, each.lower()),
                       static_cast<std::uint32_t>(each.upper() - each.lower())});
    }
}

}  // namespace detail

struct plumtree::message {
    node_id from;
    std::uint32_t round = 0;
    broadcast_content_ptr content;
    time_point created;
    time_point kept_since = created;  // later if it is pinned
};

struct plumtree::stream {
    /// A neighbour that can supply missing messages.
    struct announcer {
        node_id id;
        std::uint32_t round = 0;
        detail::position_set positions{};  // never empty, and none is in `arrivals`
    };

    [[nodiscard]] detail::position_set missing() const {
        detail::position_set all;
        for (const announcer& each : announcers) all += each.positions;
        return all;
    }
    /// Stops asking for these.
    void strike(const detail::position_range& positions) {
        for (announcer& each : announcers) each.positions -= positions;
        std::erase_if(announcers, [](const announcer& each) { return each.positions.empty(); });
    }
    /// The position after the highest that has arrived.
    [[nodiscard]] std::uint64_t end() const {
        return arrivals.empty() ? 0 : arrivals.rbegin()->upper();
    }

    broadcast_id id;
    time_point used{};
    detail::position_set arrivals{};
    std::map<std::uint64_t, message> messages{};  // those that are kept
    detail::position_set kept_positions{};
    std::uint64_t confirmed_end = 0;
    time_point pinned_until = time_point::min();
    std::uint64_t accounted_end = 0;  // gaps below it were counted as missed; 0: none counts yet

    std::vector<announcer> announcers{};  // in the order in which they are asked
    std::optional<time_point> due{};      // of the next repair()
    detail::position_set overdue{};       // what is requested then, if it is still missing
    std::uint64_t end_before = 0;         // end() when `overdue` was set
    detail::position_set relayed{};       // announcements that were passed on
    duration pause{};                     // after the next request
    std::size_t requests = 0;
    time_point until{};  // by then all nodes have discarded the missing ones
};

}  // namespace partita
