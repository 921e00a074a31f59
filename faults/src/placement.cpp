// What the rows share to place their faults in a trial of programs.

#include <partita/faults/placement.hpp>

#include <algorithm>
#include <array>
#include <utility>

#include <partita/text/assert.hpp>
#include <partita/text/duration.hpp>

namespace partita {

using namespace std::chrono_literals;

std::uint32_t moment_weights::of(moment_kind kind) const {
    // clang-format off
    switch (kind) {
        case moment_kind::request: return request;
        case moment_kind::reply: return reply;
        case moment_kind::sync: return sync;
        case moment_kind::write: return write;
        case moment_kind::message: return message;
        case moment_kind::heartbeat: return heartbeat;
        case moment_kind::output: return output;
        case moment_kind::idle: return idle;
        case moment_kind::time: return time;
    }
    // clang-format on
    return 0;
}

std::optional<duration> draw_fault_length(fault_kind kind, const fault_plan& plan,
                                          random_source& random, duration length_max) {
    const fault_placement* const placement = row_of(kind).in_programs.placement;
    PARTITA_ASSERT(placement != nullptr);
    if (const auto& sizes = plan.sizes.at(static_cast<std::size_t>(kind)); !sizes.empty()) {
        const duration size = sizes[random.below(sizes.size())];
        if (size == at_once) return 1us;
        return size == duration{0} || size == until_quiet ? std::nullopt : std::optional(size);
    }
    struct length_range {
        duration low;
        duration high;
        std::uint32_t weight;
    };
    const length_weights& weights = placement->lengths;
    const std::array ranges{length_range{1ms, 100ms, weights.up_to_100ms},
                            length_range{100ms, 1200ms, weights.up_to_1200ms},
                            length_range{1200ms, 5s, weights.up_to_5s},
                            length_range{5s, 12s, weights.up_to_12s},
                            length_range{12s, 30s, weights.up_to_30s}};
    std::uint64_t total = 0;
    for (const length_range& each : ranges) total += each.weight;
    PARTITA_ASSERT(total > 0);
    const length_range* range = ranges.data();
    for (std::uint64_t rest = random.below(total); rest >= range->weight; ++range)
        rest -= range->weight;
    const duration unit = range->low < 100ms ? 1ms : 100ms;
    const duration length = unit * random.between(range->low / unit, range->high / unit);
    if (length <= length_max) return length;
    // A fault that was meant to be long stays as long as it may be, roughly.
    constexpr int tenths = 10;
    return length_max * random.between(tenths / 2, tenths) / tenths;
}

std::optional<duration> placement_draw::length() const {
    return draw_fault_length(kind, plan, random, length_max);
}

node_id placement_draw::peer() const {
    if (std::ranges::count(nodes, place.peer) != 0) return place.peer;
    std::vector<node_id> others = nodes;
    std::erase(others, place.node);
    PARTITA_ASSERT(!others.empty());
    return pick(others);
}

duration placement_draw::just_before() const { return std::max(place.time - 1us, earliest); }

placed_fault placement_draw::at_site(std::string verb, std::string keyword,
                                     std::optional<duration> length) const {
    PARTITA_ASSERT(!place.site.empty());
    deviation line{std::move(verb), place.site, {}};
    if (length && *length > duration{0}) line.arguments = {std::move(keyword), to_text(*length)};
    return {place.time, std::move(line), length};
}

placed_fault placement_draw::at_site(std::string verb) const {
    return at_site(std::move(verb), {}, duration{0});
}

fault_step node_step(fault_kind kind, node_id target) {
    PARTITA_ASSERT(!row_of(kind).windows.empty());
    return {std::string(row_of(kind).windows.front().name), {target.name()}};
}

bool suits_every_moment(const moment&) { return true; }

bool suits_stream_data(const moment& place) {
    const site_parts site = place.site.parts();
    return site.names_message() && site.type() == "tcp_data";
}

bool suits_http_call(const moment& place) {
    return place.protocol == request_protocol::http && place.receives_call();
}

placed_fault place_at_node(const placement_draw& draw) {
    const std::optional<duration> length = draw.length();
    const std::span<const site_form> actions = row_of(draw.kind).sites;
    if (draw.place.site.empty() || actions.empty())
        return {draw.place.time, node_step(draw.kind, draw.place.node), length};
    return draw.at_site(std::string(actions.front().verb), std::string(actions.front().keyword),
                        length);
}

}  // namespace partita
