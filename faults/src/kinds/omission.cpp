#include <partita/faults/fault_row.hpp>
#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>
#include <partita/faults/placement.hpp>

namespace partita {
namespace {

template <direction way>
disposition lose(const fault_arguments& arguments, const passing& context) {
    if (context.way != way || !context.touches(arguments)) return {};
    return disposition::drop(way == direction::send ? "send omission" : "receive omission");
}
disposition lose_both(const fault_arguments& arguments, const passing& context) {
    return context.is_sent() ? lose<direction::send>(arguments, context)
                             : lose<direction::receive>(arguments, context);
}

constexpr std::array node_and_peer{fault_word::node, fault_word::peer, fault_word::none};
constexpr std::array omission_windows{
    window_form{.name = "omission",
                .ended_by = {},
                .words = node_and_peer,
                .own = nullptr,
                .usual_time = {},
                .about = "messages that the node sends or receives are lost",
                .effect = on_messages{lose_both},
                .weaker =
                    [](const fault_arguments& arguments, const std::vector<node_id>&) {
                        const std::string node = arguments.node.name();
                        const std::string peer = arguments.peer ? arguments.peer->name() : "";
                        return std::vector{send_omission(node, peer), receive_omission(node, peer)};
                    }},
    window_form{.name = "send_omission",
                .ended_by = {},
                .words = node_and_peer,
                .own = nullptr,
                .usual_time = {},
                .about = "messages that the node sends are lost",
                .effect = on_messages{lose<direction::send>},
                .weaker = nothing_weaker},
    window_form{.name = "receive_omission",
                .ended_by = {},
                .words = node_and_peer,
                .own = nullptr,
                .usual_time = {},
                .about = "messages that the node receives are lost",
                .effect = on_messages{lose<direction::receive>},
                .weaker = nothing_weaker}};

constexpr std::array omission_sites{
    site_form{.verb = "omit",
              .place = site_place::leaving,
              .keyword = {},
              .argument = fault_word::none,
              .required = false,
              .own = nullptr,
              .about = "the message is lost",
              .offered = offered_by_size<fault_kind::omission>,
              .fits = fits_every_message,
              .act = [](const fault_arguments&, const passing&,
                        nemesis&) { return disposition::drop("omitted"); },
              .weaker =
                  [](const fault_arguments&, const site_label& site, const site_label&) {
                      return std::vector{deviation{"delay", site, {"by", "3s"}}};
                  }}};

/// A loss that lasts. The losses of single packets are its other forms.
placed_fault place_loss(const placement_draw& draw) {
    constexpr std::array steps{"omission", "send_omission", "receive_omission"};
    fault_step loss{gen::pick(steps), {draw.place.node.name()}};
    if (*gen::coin()) loss.arguments.push_back(draw.peer().name());
    return {draw.place.time, loss, draw.length()};
}

constexpr fault_placement omission_placement{.name = "lost packets",
                                             .suits = suits_every_moment,
                                             .nodes_min = 2,
                                             .hits_several_nodes = false,
                                             .interrupts_recovery = false,
                                             .generator = gen::fault_by<place_loss>};

}  // namespace

constinit const fault_row omission_row{
    .plural = "omissions",
    .usual = true,
    .makes_faulty = false,
    .needs_program = false,
    .scope = {},
    .sizes = {},
    .windows = omission_windows,
    .sites = omission_sites,
    .gaps = no_gaps,
    .draw = [](const fault_draw& draw) -> std::optional<fault_step> {
        const std::string node = draw.node.name();
        return draw.bits % 3 == 0   ? omission(node)
               : draw.bits % 3 == 1 ? send_omission(node)
                                    : receive_omission(node);
    },
    .impact = node_impact::none,
    .loses_messages = true,
    .may_be_permanent = false,
    .needs_bound = false,
    .milder = nullptr,
    .includes = {},
    .effect = nullptr,
    .sentences = {},
    .in_programs = {.use = program_use::usual,
                    .is_hidden_by_tcp = true,
                    .placement = &omission_placement,
                    .has_other_forms = in_every_plan}};

}  // namespace partita
