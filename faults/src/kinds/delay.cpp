#include <partita/faults/fault_row.hpp>
#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>
#include <partita/faults/placement.hpp>
#include <partita/text/duration.hpp>

namespace partita {
namespace {

template <direction way>
disposition hold(const fault_arguments& arguments, const passing& context) {
    if (context.way != way || !context.touches(arguments)) return {};
    return disposition::hold(arguments.time,
                             way == direction::send ? "egress delay" : "ingress delay");
}
disposition hold_both(const fault_arguments& arguments, const passing& context) {
    return context.is_sent() ? hold<direction::send>(arguments, context)
                             : hold<direction::receive>(arguments, context);
}

constexpr window_form window(std::string_view name, std::string_view summary, on_messages effect) {
    return {.name = name,
            .ended_by = {},
            .words = {fault_word::node, fault_word::peer, fault_word::time},
            .own = nullptr,
            .usual_time = std::chrono::seconds(5),
            .about = summary,
            .effect = effect,
            .weaker = nothing_weaker};
}
constexpr std::array delay_windows{
    window("egress_delay", "messages that the node sends are late; lanes keep their order",
           {hold<direction::send>}),
    window("ingress_delay", "messages that the node receives are late", {hold<direction::receive>}),
    window("link_delay", "messages that the node sends or receives are late", {hold_both})};

constexpr std::array delay_sites{
    site_form{.verb = "delay",
              .place = site_place::leaving,
              .keyword = "by",
              .argument = fault_word::time,
              .required = true,
              .own = nullptr,
              .about = "delays the message and later ones in its lane",
              .offered = offered_by_own_size<fault_kind::delay>,
              .fits = fits_every_message,
              .act = [](const fault_arguments& arguments, const passing&,
                        nemesis&) { return disposition::hold(arguments.time, "delayed"); },
              .weaker = nothing_weaker}};

constexpr std::array delay_sizes{duration(std::chrono::seconds(3))};

placed_fault place_slow_link(const placement_draw& draw) {
    using namespace std::chrono_literals;
    constexpr std::array steps{"egress_delay", "ingress_delay", "link_delay"};
    const bool has_sizes = !draw.plan.reverses(fault_kind::delay);
    fault_step slowness{gen::pick(steps), {draw.place.node.name()}};
    if (*gen::coin()) slowness.arguments.push_back(draw.peer().name());
    slowness.arguments.push_back(
        to_text(has_sizes ? draw.length().value()
                          : *gen::magnitude(draw.wanted_length / 64, draw.wanted_length)));
    return {draw.just_before(), slowness, draw.wanted_length};
}

constexpr fault_placement delay_placement{.name = "slow link",
                                          .suits = suits_every_moment,
                                          .nodes_min = 2,
                                          .hits_several_nodes = false,
                                          .interrupts_recovery = false,
                                          .generator = gen::fault_by<place_slow_link>};

}  // namespace

constinit const fault_row delay_row{
    .plural = "delays",
    .usual = true,
    .makes_faulty = false,
    .needs_program = false,
    .scope = {},
    .sizes = delay_sizes,
    .windows = delay_windows,
    .sites = delay_sites,
    .gaps = no_gaps,
    .draw = [](const fault_draw& draw) -> std::optional<fault_step> {
        const duration delay = draw.plan.size_of(fault_kind::delay);
        return draw.bits % 2 == 0 ? egress_delay(draw.node.name(), {}, delay)
                                  : ingress_delay(draw.node.name(), {}, delay);
    },
    .impact = node_impact::none,
    .loses_messages = false,
    .may_be_permanent = false,
    .needs_bound = false,
    .milder = nullptr,
    .includes = {},
    .effect = nullptr,
    .sentences = {},
    .in_programs = {.use = program_use::usual,
                    .is_hidden_by_tcp = false,
                    .placement = &delay_placement,
                    .has_other_forms = in_no_plan}};

}  // namespace partita
