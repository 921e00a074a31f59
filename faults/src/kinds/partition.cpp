#include <algorithm>

#include <partita/faults/gaps.hpp>
#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>
#include <partita/faults/nemesis.hpp>
#include <partita/faults/placement.hpp>

namespace partita {
namespace {

using node_groups = std::vector<std::vector<node_id>>;

fault_step partition_step(std::string_view name, const node_groups& groups) {
    fault_step fault{std::string(name), {}};
    for (const auto& group : groups) {
        fault.arguments.emplace_back("{");
        for (const node_id each : group) fault.arguments.push_back(each.name());
        fault.arguments.emplace_back("}");
    }
    return fault;
}

bool has_node(const std::vector<node_id>& nodes, node_id id) {
    return std::find(nodes.begin(), nodes.end(), id) != nodes.end();
}

std::size_t group_of(const node_groups& groups, node_id node) {
    std::size_t index = 0;
    while (index < groups.size() && !has_node(groups[index], node)) ++index;
    return index;
}

template <bool one_way>
disposition drop_between_groups(const fault_arguments& arguments, const passing& context) {
    if (!context.is_sent()) return {};
    const std::size_t from = group_of(arguments.groups, context.message.link_from);
    const std::size_t to = group_of(arguments.groups, context.message.link_to);
    const std::size_t none = arguments.groups.size();
    if (from == none || to == none || from == to || (one_way && from != 0)) return {};
    return disposition::drop("partition");
}

/// A full partition is easier to understand than a one-way partition, so shrink to it.
std::vector<fault_step> as_full_partition(const fault_arguments& arguments,
                                          const std::vector<node_id>&) {
    return {partition_step("partition", arguments.groups)};
}

constexpr std::array group_words{fault_word::groups, fault_word::none, fault_word::none};
constexpr std::array partition_windows{
    window_form{
        .name = "partition",
        .ended_by = {},
        .words = group_words,
        .own = nullptr,
        .usual_time = {},
        .about = "messages between different groups are lost; nodes in no group are not affected",
        .effect = on_messages{drop_between_groups<false>},
        .weaker = nothing_weaker},
    window_form{.name = "one_way",
                .ended_by = {},
                .words = group_words,
                .own = nullptr,
                .usual_time = {},
                .about = "messages from the first group to the others are lost",
                .effect = on_messages{drop_between_groups<true>},
                .weaker = as_full_partition}};

// ---- at the events of a node ----

/// Returns the node's group and the group of all other nodes.
node_groups sides(const passing& context, const fault_arguments& arguments,
                  const std::vector<node_id>& nodes) {
    node_groups groups{{context.here}, {}};
    for (const node_id each : nodes) {
        if (each == context.here) continue;
        const bool same_side =
            !arguments.groups.empty() && has_node(arguments.groups.front(), each);
        groups[same_side ? 0 : 1].push_back(each);
    }
    return groups;
}

disposition begin_cut(const fault_arguments& arguments, nemesis& injector,
                      const fault_step& fault) {
    // In the settle phase, drop this message but do not begin a partition.
    if (!injector.is_settling()) injector.apply(fault, arguments.time);
    return disposition::drop("partition");
}

disposition isolate(const fault_arguments& arguments, const passing& context, nemesis& injector) {
    return begin_cut(
        arguments, injector,
        partition_step("partition", sides(context, arguments, injector.control().nodes())));
}

/// Drops either the outgoing or the incoming messages of the node.
template <direction lost>
disposition cut_one_way(const fault_arguments& arguments, const passing& context,
                        nemesis& injector) {
    node_groups groups = sides(context, arguments, injector.control().nodes());
    if (lost == direction::receive) std::swap(groups[0], groups[1]);
    const disposition answer = begin_cut(arguments, injector, partition_step("one_way", groups));
    return context.way == lost ? answer : disposition::pass();
}

/// Until when active partitions separate a node from most others, by direction.
struct partition_ends {
    time_point sends{};
    time_point receives{};
};

partition_ends active_partition_ends(const passing& context) {
    partition_ends ends;
    for (const read_fault& each : context.lasting) {
        const node_groups& groups = each.arguments.groups;
        const std::size_t side = group_of(groups, context.here);
        if (side == groups.size()) continue;
        std::size_t total = 0;
        for (const auto& group : groups) total += group.size();
        if (2 * groups[side].size() > total) continue;
        const bool one_way = each.form->name == "one_way";
        if (!one_way || side == 0) ends.sends = std::max(ends.sends, each.until);
        if (!one_way || side != 0) ends.receives = std::max(ends.receives, each.until);
    }
    return ends;
}

/// Whether the partition would block anything that active ones do not. False at disk operations,
/// which are many and rarely differ from the next message.
template <bool sends, bool receives>
bool cuts_more(const fault_arguments& arguments, const passing& context) {
    if (context.operation != nullptr) return false;
    const partition_ends ends = active_partition_ends(context);
    const time_point until =
        arguments.time == duration{0} ? time_point::max() : later(context.now, arguments.time);
    return (sends && ends.sends < until) || (receives && ends.receives < until);
}

/// One entry per size in the plan. In the settle phase every partition drops the same single
/// message, so only the first isolation, marked here, is offered.
std::vector<fault_arguments> offered_cuts(const site_offer& offer) {
    std::vector<fault_arguments> all = offered_by_size<fault_kind::partition>(offer);
    all.front().text = "first";
    return all;
}

template <bool sends, bool receives>
bool fits_one_way(const fault_arguments& arguments, const passing& context) {
    return !context.settling && cuts_more<sends, receives>(arguments, context);
}
bool fits_isolation(const fault_arguments& arguments, const passing& context) {
    return (!context.settling || !arguments.text.empty()) &&
           cuts_more<true, true>(arguments, context);
}
bool fits_group(const fault_arguments& arguments, const passing& context) {
    return !context.settling && !has_node(arguments.groups.front(), context.here) &&
           cuts_more<true, true>(arguments, context);
}

/// Groups that, with one more node, are at most half of the cluster and at most three nodes. Larger
/// groups would be too many to try.
std::vector<fault_arguments> offered_groups(const site_offer& offer) {
    const std::vector<node_id>& nodes = offer.nodes;
    std::vector<fault_arguments> all;
    for (std::size_t one = 0; nodes.size() >= 4 && one < nodes.size(); ++one) {
        all.emplace_back().groups = {{nodes[one]}};
        for (std::size_t other = one + 1; nodes.size() >= 6 && other < nodes.size(); ++other)
            all.emplace_back().groups = {{nodes[one], nodes[other]}};
    }
    return all;
}

std::vector<deviation> weaker_cut(std::string_view verb, const fault_arguments& arguments,
                                  const site_label& site, const site_label& message) {
    std::vector<deviation> all;
    if (arguments.time == duration{0}) all.push_back({std::string(verb), site, {"for", "5s"}});
    all.push_back({"omit", message, {}});
    return all;
}

constexpr site_form cut_site(std::string_view verb, std::string_view summary,
                             bool (*fits)(const fault_arguments&, const passing&),
                             disposition (*act)(const fault_arguments&, const passing&, nemesis&),
                             std::vector<deviation> (*weaker)(const fault_arguments&,
                                                              const site_label&,
                                                              const site_label&)) {
    return {.verb = verb,
            .place = site_place::node,
            .keyword = "for",
            .argument = fault_word::time,
            .required = false,
            .own = nullptr,
            .about = summary,
            .offered = offered_cuts,
            .fits = fits,
            .act = act,
            .weaker = weaker};
}

constexpr std::array partition_sites{
    cut_site(
        "isolate", "cuts the node off from all others, for the duration or permanently",
        fits_isolation, isolate,
        [](const fault_arguments& arguments, const site_label& site, const site_label& message) {
            return weaker_cut("isolate", arguments, site, message);
        }),
    site_form{.verb = "isolate",
              .place = site_place::node,
              .keyword = "with",
              .argument = fault_word::groups,
              .required = true,
              .own = nullptr,
              .about = "cuts the node and the listed nodes off from the others",
              .offered = offered_groups,
              .fits = fits_group,
              .act = isolate,
              .weaker =
                  [](const fault_arguments&, const site_label& site, const site_label&) {
                      return std::vector{deviation{"isolate", site, {}}};
                  }},
    cut_site(
        "mute", "all later messages from the node are lost", fits_one_way<true, false>,
        cut_one_way<direction::send>,
        [](const fault_arguments& arguments, const site_label& site, const site_label& message) {
            return weaker_cut("mute", arguments, site, message);
        }),
    cut_site(
        "deafen", "all later messages to the node are lost", fits_one_way<false, true>,
        cut_one_way<direction::receive>,
        [](const fault_arguments& arguments, const site_label& site, const site_label& message) {
            return weaker_cut("deafen", arguments, site, message);
        })};

constexpr std::array<duration, 2> partition_sizes{duration{0}, std::chrono::seconds(5)};

std::vector<search_gap> partition_gaps(const fault_plan&) {
    return {{gap_subject::argument, "cutting off more than 3 nodes, or more than half of them",
             "isolate"},
            {gap_subject::at_disk, "partitions that begin at a disk operation"}};
}

placed_fault place_cut(const placement_draw& draw) {
    const moment& place = draw.place;
    const std::optional<duration> length = draw.length();
    // Most cuts are complete, because only those are sure to cause a failover.
    const bool is_complete = !*gen::seldom();
    if (!place.site.empty())
        return draw.at_site(is_complete    ? "isolate"
                            : *gen::coin() ? "mute"
                                           : "deafen",
                            "for", length);
    if (is_complete) return {place.time, isolation(place.node, draw.nodes), length};
    // A node in neither group reaches both.
    node_groups groups{{place.node}, {draw.peer()}, {}};
    for (const node_id each : draw.nodes) {
        if (each != groups[0].front() && each != groups[1].front())
            gen::pick(groups).push_back(each);
    }
    groups.pop_back();
    return {place.time, partition_step(*gen::coin() ? "one_way" : "partition", groups), length};
}

constexpr fault_placement partition_placement{.name = "partition",
                                              .suits = suits_every_moment,
                                              .nodes_min = 2,
                                              .hits_several_nodes = false,
                                              .interrupts_recovery = true,
                                              .generator = gen::fault_by<place_cut>};

}  // namespace

constinit const fault_row partition_row{
    .plural = "partitions",
    .usual = true,
    .makes_faulty = true,
    .needs_program = false,
    .scope =
        "one node in one or both directions, or a group of up to 3 without a duration; all end "
        "after the last step",
    .sizes = partition_sizes,
    .windows = partition_windows,
    .sites = partition_sites,
    .gaps = partition_gaps,
    .draw = [](const fault_draw& draw) -> std::optional<fault_step> {
        if (draw.nodes.size() < 2) return std::nullopt;
        // Isolate the node alone or with a random subset of the others.
        node_groups groups{{draw.node}, {}};
        for (const node_id other : draw.nodes) {
            if (other == draw.node) continue;
            const bool same_side =
                draw.bits % 2 == 1 && (mix_bits(draw.bits ^ other.bits()) & 1) != 0;
            groups[same_side ? 0 : 1].push_back(other);
        }
        if (groups[1].empty()) {
            groups[1].push_back(groups[0].back());
            groups[0].pop_back();
        }
        return partition_step(draw.bits % 8 == 0 ? "one_way" : "partition", groups);
    },
    .impact = node_impact::none,
    .loses_messages = true,
    .may_be_permanent = true,
    .needs_bound = true,
    .milder = nullptr,
    .includes = {},
    .effect = nullptr,
    .sentences = {},
    .in_programs = {.use = program_use::basic,
                    .is_hidden_by_tcp = false,
                    .placement = &partition_placement,
                    .has_other_forms = in_no_plan}};

fault_step partition(std::initializer_list<std::string_view> first,
                     std::initializer_list<std::string_view> second) {
    return partition_step("partition",
                          {{first.begin(), first.end()}, {second.begin(), second.end()}});
}
fault_step isolation(node_id isolated, const std::vector<node_id>& nodes) {
    node_groups groups{{isolated}, {}};
    std::ranges::copy_if(nodes, std::back_inserter(groups[1]),
                         [isolated](node_id each) { return each != isolated; });
    return partition_step("partition", groups);
}
fault_step one_way_partition(std::initializer_list<std::string_view> from,
                             std::initializer_list<std::string_view> to) {
    return partition_step("one_way", {{from.begin(), from.end()}, {to.begin(), to.end()}});
}

}  // namespace partita
