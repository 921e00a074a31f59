#include "fault_placer.hpp"

#include <algorithm>

#include <partita/faults/fault.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>

#include "actors/generate.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

using rule = placement_rule;
// clang-format off
constexpr std::array all_rules{
    //                                 request reply sync write message heartbeat output time
    rule{fault_kind::kill,         6, {3,      3,    4,   3,    5,      1,        2,     1}},
    rule{fault_kind::stop,         1, {3,      3,    2,   2,    4,      1,        2,     1}},
    rule{fault_kind::crash,        6, {3,      3,    5,   3,    4,      1,        2,     1}},
    rule{fault_kind::freeze,       5, {4,      2,    1,   1,    8,      1,        2,     1}},
    rule{fault_kind::pause,        2, {3,      2,    1,   1,    6,      2,        2,     1}},
    rule{fault_kind::partition,    5, {3,      2,    1,   0,    6,      2,        2,     1}, 2},
    rule{fault_kind::omission,     1, {2,      1,    0,   0,    6,      2,        1,     1}, 2},
    rule{fault_kind::disk,         3, {0,      0,    5,   1,    0,      0,        0,     0}},
    rule{fault_kind::reset,        3, {3,      3,    0,   0,    5,      1,        0,     0}},
    rule{fault_kind::segmentation, 1, {3,      0,    0,   0,    3,      1,        0,     0}},
    rule{fault_kind::delay,        2, {2,      0,    0,   0,    6,      2,        1,     1}, 2},
    rule{fault_kind::clock,        1, {3,      3,    0,   0,    2,      1,        0,     3}}};
// clang-format on

/// Most timeouts and leases lie between one and ten seconds, and a fault must outlast them to have
/// an effect other than a delay.
struct length_range {
    duration low;
    duration high;
    std::uint32_t weight;
    std::uint32_t weight_for_ends;  ///< a quick restart is a fault of its own
    std::uint32_t weight_for_disks;
};
constexpr std::array length_ranges{
    length_range{1ms, 100ms, 1, 5, 3}, length_range{100ms, 1200ms, 3, 5, 1},
    length_range{1200ms, 5s, 8, 5, 4}, length_range{5s, 12s, 6, 3, 10},
    length_range{12s, 30s, 2, 2, 2}};

bool ends_program(fault_kind kind) {
    return kind == fault_kind::kill || kind == fault_kind::stop || kind == fault_kind::crash;
}

deviation line_at(std::string verb, const moment& place, std::string keyword,
                  std::optional<duration> length) {
    deviation line{std::move(verb), site_label(place.site), {}};
    if (length) line.arguments = {std::move(keyword), to_text(*length)};
    return line;
}

/// `VERB FILE` of `NODE at VERB FILE #N`.
std::pair<std::string, std::string> disk_operation_of(const moment& place) {
    const std::vector<std::string> words = words_in(place.site);
    return {words[2], words[3]};
}

bool is_write(const moment* change) { return disk_operation_of(*change).first == "write"; }

/// Sectors have 512 bytes, and pages 4,096.
constexpr std::array torn_sectors{"1", "1..2", "1..8", "1..8", "1..16", "2..", "9..", "1,3.."};

/// The latest changes of the node before the moment, without the writes that it has synced.
std::vector<const moment*> unsynced_before(const moment& place, const measured_trial& trial) {
    constexpr std::size_t changes_max = 16;
    constexpr duration age_max = 35s;  // Linux writes older changes back by itself
    std::vector<const moment*> changes;
    for (const moment& each : trial.moments) {
        if (each.time > place.time || (each.site == place.site && !place.site.empty())) break;
        if (each.node != place.node || place.time - each.time > age_max) continue;
        if (each.kind == moment_kind::write) changes.push_back(&each);
        if (changes.size() > changes_max) changes.erase(changes.begin());
        if (each.kind != moment_kind::sync) continue;
        const std::pair synced(std::string("write"), disk_operation_of(each).second);
        std::erase_if(changes, [&](const moment* it) { return disk_operation_of(*it) == synced; });
    }
    return changes;
}

}  // namespace

std::span<const placement_rule> placement_rules() { return all_rules; }

bool suits(const placement_rule& row, const moment& place) {
    if (row.at_moments.at(static_cast<std::size_t>(place.kind)) == 0) return false;
    if (row.kind != fault_kind::reset && row.kind != fault_kind::segmentation) return true;
    return place.site.find(" tcp_data #") != std::string::npos &&
           (row.kind == fault_kind::reset || is_site_of(site_place::received_packet, place.site));
}

std::optional<duration> fault_placer::draw_length(fault_kind kind) {
    if (const auto& sizes = plan_.sizes.at(static_cast<std::size_t>(kind)); !sizes.empty()) {
        const duration size = pick(sizes, random_);
        if (size == at_once) return 1us;
        return size == duration{0} || size == until_quiet ? std::nullopt : std::optional(size);
    }
    const length_range& range = pick_weighted(length_ranges, random_, [&](const length_range& it) {
        if (kind == fault_kind::disk) return it.weight_for_disks;
        return ends_program(kind) ? it.weight_for_ends : it.weight;
    });
    const duration unit = range.low < 100ms ? 1ms : 100ms;
    return unit * random_.between(range.low / unit, range.high / unit);
}

node_id fault_placer::draw_peer(const moment& place) {
    if (std::ranges::count(nodes_, place.peer) != 0) return place.peer;
    std::vector<node_id> others = nodes_;
    std::erase(others, place.node);
    return pick(others, random_);
}

void fault_placer::place_step(fault_kind kind, node_id node, duration time,
                              std::optional<duration> length, timed_faults& faults) {
    faults.add_step(time,
                    kind == fault_kind::partition
                        ? isolation(node, nodes_)
                        : fault_step{std::string(to_text(kind)), {node.name()}},
                    length);
}

void fault_placer::place(fault_kind kind, const moment& place, const measured_trial& trial,
                         timed_faults& faults) {
    switch (kind) {
        case fault_kind::partition:
            return place_cut(place, faults);
        case fault_kind::omission: {
            constexpr std::array names{"omission", "send_omission", "receive_omission"};
            const fault_step loss{pick(names, random_),
                                  {place.node.name(), draw_peer(place).name()}};
            return faults.add_step(place.time, loss, draw_length(kind));
        }
        case fault_kind::disk:
            return place_slowness(place, faults);
        case fault_kind::delay:
            return place_delay(place, faults);
        case fault_kind::clock:
            return place_clock_jump(place, faults);
        case fault_kind::reset:
            return faults.add_deviation(place.time, line_at("reset", place, {}, {}), duration{0});
        case fault_kind::segmentation:
            return place_segmentation(place, faults);
        default:
            break;
    }
    const std::optional<duration> length = draw_length(kind);
    if (kind == fault_kind::crash && plan_.allows(fault_kind::writeback) && random_.chance(1, 3))
        keep_any_changes(place, trial, faults);
    if (place.site.empty()) return place_step(kind, place.node, place.time, length, faults);
    faults.add_deviation(place.time, line_at(std::string(to_text(kind)), place, "for", length),
                         length);
}

void fault_placer::place_cut(const moment& place, timed_faults& faults) {
    const std::optional<duration> length = draw_length(fault_kind::partition);
    // Other groups than one node and the rest can only begin between steps.
    if (place.site.empty() || (nodes_.size() > 2 && random_.chance(1, 4))) {
        const auto bits = static_cast<std::uint32_t>(random_.next());
        const fault_step groups =
            *row_of(fault_kind::partition).draw({place.node, bits, nodes_, plan_, {}});
        std::set<node_id> faulty = faults.faulty_at(place.time);
        const std::vector<node_id> victims = parse_fault(groups).value().faulty();
        faulty.insert(victims.begin(), victims.end());
        const bool is_tolerated = faulty.size() <= plan_.tolerance;
        return faults.add_step(place.time, is_tolerated ? groups : isolation(place.node, nodes_),
                               length);
    }
    constexpr std::array verbs{"isolate", "isolate", "isolate", "mute", "deafen"};
    faults.add_deviation(place.time, line_at(pick(verbs, random_), place, "for", length), length);
}

void fault_placer::place_slowness(const moment& place, timed_faults& faults) {
    const duration length = draw_length(fault_kind::disk).value();
    if (length >= 100ms && !place.site.empty())
        return faults.add_deviation(place.time, line_at("slow", place, "by", length), length);
    // A little slowness matters only if it lasts.
    const duration begin = std::max(place.time - 1us, faults.last_begin());
    faults.add_step(begin, {"slow_disk", {place.node.name(), to_text(length)}}, 2s);
}

void fault_placer::place_delay(const moment& place, timed_faults& faults) {
    constexpr std::array names{"egress_delay", "ingress_delay", "link_delay"};
    constexpr std::array<duration, 6> usual_delays{5ms, 50ms, 300ms, 700ms, 1500ms, 4s};
    constexpr std::array<duration, 3> lengths{100ms, 1s, 4s};
    const bool has_sizes = !plan_.reverses(fault_kind::delay);
    fault_step slowness{pick(names, random_), {place.node.name()}};
    if (random_.chance(2, 3)) slowness.arguments.push_back(draw_peer(place).name());
    slowness.arguments.push_back(
        to_text(has_sizes ? draw_length(fault_kind::delay).value() : pick(usual_delays, random_)));
    faults.add_step(std::max(place.time - 1us, faults.last_begin()), slowness,
                    pick(lengths, random_));
}

/// The clock is corrected after a few seconds, which is a jump in the other direction.
void fault_placer::place_clock_jump(const moment& place, timed_faults& faults) {
    const std::string sign = random_.chance(2, 3) ? "+" : "-";
    const std::string shift = sign + to_text(draw_length(fault_kind::clock).value());
    faults.add_step(place.time + 1us, {"clock", {place.node.name(), shift}},
                    1s * random_.between(1, 5));
}

void fault_placer::place_segmentation(const moment& place, timed_faults& faults) {
    deviation line = line_at(random_.chance(1, 3) ? "join" : "split", place, {}, {});
    if (line.action == "split" && random_.chance(1, 2)) line.arguments = {"after", "1"};
    faults.add_deviation(place.time, std::move(line), duration{0});
}

/// The disk may have written any of them.
void fault_placer::keep_any_changes(const moment& place, const measured_trial& trial,
                                    timed_faults& faults) {
    for (const moment* const each : unsynced_before(place, trial)) {
        if (random_.chance(1, 3)) continue;
        deviation line = line_at("keep", *each, {}, {});
        if (is_write(each) && random_.chance(1, 4))
            line.arguments = {"sectors", pick(torn_sectors, random_)};
        faults.add_detail(std::move(line));
    }
}

bool fault_placer::place_torn_write(const moment& place, const measured_trial& trial,
                                    timed_faults& faults) {
    const std::vector<const moment*> changes = unsynced_before(place, trial);
    const auto last_write = std::find_if(changes.rbegin(), changes.rend(), is_write);
    if (last_write == changes.rend()) return false;
    for (const moment* const each : changes) {
        deviation line = line_at("keep", *each, {}, {});
        if (each == *last_write) line.arguments = {"sectors", pick(torn_sectors, random_)};
        faults.add_detail(std::move(line));
    }
    const std::optional<duration> length = draw_length(fault_kind::crash);
    faults.add_deviation(place.time, line_at("crash", place, "for", length), length);
    return true;
}

}  // namespace partita::detail
