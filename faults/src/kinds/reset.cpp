#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>
#include <partita/runtime/reset_port.hpp>
#include <partita/text/number.hpp>

#include "programs.hpp"

namespace partita {
namespace {

constexpr own_word rank_word{.shown = "[N|all]",
                             .expected = "a peer, and then a number from 1 or all",
                             .example = "2",
                             .fits = [](std::string_view word) {
                                 return word == "all" || parse_number(word).value_or(0) != 0;
                             }};

void reset_selected(const fault_arguments& arguments, nemesis& injector) {
    program_faults& programs = injector.programs();
    const node_id peer = arguments.peer.value_or(node_id{});
    auto* const connections = dynamic_cast<reset_port*>(programs.machine_of(arguments.node));
    if (arguments.text.empty() || connections == nullptr)
        return programs.reset_connection(arguments.node, peer);
    programs.count(fault_kind::reset);
    connections->reset_connections(peer, parse_number(arguments.text));
}

constexpr std::array reset_windows{
    window_form{.name = "reset",
                .ended_by = "reset",
                .words = {fault_word::node, fault_word::peer, fault_word::own},
                .own = &rank_word,
                .usual_time = {},
                .about = "resets the node's oldest TCP connection, the Nth oldest or all; only "
                         "those with PEER, which may be a client",
                .effect = on_nodes{reset_selected, [](const fault_arguments&, nemesis&) {}},
                .weaker = nothing_weaker}};

constexpr std::array reset_sites{
    site_form{.verb = "reset",
              .place = site_place::packet,
              .keyword = {},
              .argument = fault_word::none,
              .required = false,
              .own = nullptr,
              .about = "both ends of the packet's TCP connection see a reset in its place",
              .offered = offered_by_size<fault_kind::reset>,
              .fits = fits_stream<stream_action::reset>,
              .act = alter_stream_here<stream_action::reset>,
              .weaker = nothing_weaker}};

constexpr fault_effect reset_effect{.key = "resets", .singular = "reset", .plural = "resets"};

constexpr std::array reset_sentences{fault_sentence{"reset", "a connection of ", " is reset"}};

/// As a proxy or a firewall does: drops one connection of a peer, or all of them.
placed_fault place_idle_reset(const placement_draw& draw) {
    const moment& place = draw.place;
    fault_step line{"reset", {place.node.name(), place.peer.name(), "all"}};
    if (place.connection_rank != 0 && *gen::coin())
        line.arguments.back() = std::to_string(place.connection_rank);
    return {place.time, line, duration{0}};
}

constexpr fault_placement idle_reset_placement{
    .name = "reset",
    .suits = [](const moment& it) { return it.kind == moment_kind::idle; },
    .nodes_min = 1,
    .hits_several_nodes = false,
    .interrupts_recovery = false,
    .generator = gen::fault_by<place_idle_reset>};

placed_fault place_reset(const placement_draw& draw) { return draw.at_site("reset"); }

constexpr fault_placement reset_placement{.name = "reset",
                                          .suits = suits_stream_data,
                                          .nodes_min = 1,
                                          .hits_several_nodes = false,
                                          .interrupts_recovery = true,
                                          .generator = gen::fault_by<place_reset>,
                                          .next = &idle_reset_placement};

}  // namespace

constinit const fault_row reset_row{
    .plural = "resets of connections",
    .usual = false,
    .makes_faulty = false,
    .needs_program = true,
    .scope = {},
    .sizes = {},
    .windows = reset_windows,
    .sites = reset_sites,
    .gaps = no_gaps,
    .draw = [](const fault_draw& draw) -> std::optional<fault_step> {
        const node_id peer = draw.nodes[draw.bits % draw.nodes.size()];
        if (peer == draw.node) return fault_step{"reset", {draw.node.name()}};
        return fault_step{"reset", {draw.node.name(), peer.name()}};
    },
    .impact = node_impact::none,
    .loses_messages = false,
    .may_be_permanent = false,
    .needs_bound = true,
    .milder = nullptr,
    .includes = {},
    .effect = &reset_effect,
    .sentences = reset_sentences,
    .in_programs = {.use = program_use::basic,
                    .is_hidden_by_tcp = false,
                    .placement = &reset_placement,
                    .has_other_forms = in_no_plan}};

}  // namespace partita
