// What the rows share to place their faults in a trial of programs.

#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>
#include <partita/faults/placement.hpp>

#include <algorithm>
#include <array>
#include <utility>

#include <partita/text/assert.hpp>
#include <partita/text/duration.hpp>

namespace partita {

using namespace std::chrono_literals;

std::optional<duration> length_of(const site_action& action) {
    if (action.arguments.time > duration{0}) return action.arguments.time;
    const bool is_instant = !row_of(action.kind).makes_faulty || action.form->verb == "restart" ||
                            action.kind == fault_kind::kill_child;
    return is_instant ? std::optional(duration{0}) : std::nullopt;
}

std::optional<duration> placement_draw::length() const {
    const std::vector<duration>& sizes = plan.sizes.at(static_cast<std::size_t>(kind));
    if (sizes.empty()) return wanted_length;
    const duration size = gen::pick(sizes);
    if (size == at_once) return 1us;
    return size == duration{0} || size == until_quiet ? std::nullopt : std::optional(size);
}

node_id placement_draw::peer() const {
    if (std::ranges::count(nodes, place.peer) != 0) return place.peer;
    std::vector<node_id> others = nodes;
    std::erase(others, place.node);
    PARTITA_ASSERT(!others.empty());
    return gen::pick(others);
}

duration placement_draw::just_before() const {
    return place.site.empty() ? place.time : std::max<duration>(place.time - 1us, 0us);
}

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

bool suits_every_moment(const moment& place) { return place.kind != moment_kind::idle; }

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
