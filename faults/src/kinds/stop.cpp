#include "programs.hpp"

namespace partita {
namespace {

constexpr std::array stop_windows{window_form{
    .name = "stop",
    .ended_by = "restart",
    .words = {fault_word::node, fault_word::time, fault_word::none},
    .own = nullptr,
    .usual_time = usual_grace,
    .about = "the node's program receives SIGTERM, and SIGKILL after the duration (default: 10s)",
    .effect = on_nodes{[](const fault_arguments& arguments, nemesis& injector) {
                           (void)injector.end_program(arguments.node, program_action::stop,
                                                      arguments.time);
                       },
                       [](const fault_arguments& arguments, nemesis& injector) {
                           injector.restart(arguments.node);
                       }},
    .weaker = nothing_weaker}};

constexpr std::array stop_sites{site_form{
    .verb = "stop",
    .place = site_place::node_end,
    .keyword = "for",
    .argument = fault_word::time,
    .required = false,
    .own = nullptr,
    .about = "the same with SIGTERM, and SIGKILL after 10s",
    .offered = offered_by_size<fault_kind::stop>,
    .fits = fits_running_program,
    .act =
        [](const fault_arguments& arguments, const passing& context, nemesis& injector) {
            return end_program_here(program_action::stop, arguments.time, context.here, injector);
        },
    .weaker =
        [](const fault_arguments& arguments, const site_label& site, const site_label&) {
            return arguments.time == duration{0}
                       ? std::vector{deviation{"stop", site, {"for", "5s"}}}
                       : std::vector<deviation>{};
        }}};

constexpr std::array stop_sizes{duration(std::chrono::seconds(1))};

}  // namespace

constinit const fault_row stop_row{.plural = "stops",
                                   .usual = false,
                                   .makes_faulty = true,
                                   .needs_program = true,
                                   .scope = {},
                                   .sizes = stop_sizes,
                                   .windows = stop_windows,
                                   .sites = stop_sites,
                                   .gaps = no_gaps,
                                   .draw = [](const fault_draw& draw) -> std::optional<fault_step> {
                                       return fault_step{"stop", {draw.node.name()}};
                                   }};

}  // namespace partita
