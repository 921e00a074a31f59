#include "programs.hpp"

namespace partita {
namespace {

constexpr std::array reset_windows{window_form{
    .name = "reset",
    .ended_by = "reset",
    .words = {fault_word::node, fault_word::peer, fault_word::none},
    .own = nullptr,
    .usual_time = {},
    .about = "resets the oldest TCP connection of the node, or the oldest with that peer",
    .effect = on_nodes{[](const fault_arguments& arguments, nemesis& injector) {
                           injector.programs().reset_connection(arguments.node,
                                                                arguments.peer.value_or(node_id{}));
                       },
                       [](const fault_arguments&, nemesis&) {}},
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
    }};

}  // namespace partita
