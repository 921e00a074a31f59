#include <partita/text/duration.hpp>

#include "programs.hpp"

namespace partita {
namespace {

constexpr std::array kill_windows{window_form{
    .name = "kill",
    .ended_by = "restart",
    .words = {fault_word::node, fault_word::none, fault_word::none},
    .own = nullptr,
    .usual_time = {},
    .about = "SIGKILL ends the node's program; the machine keeps running",
    .effect = on_nodes{[](const fault_arguments& arguments, nemesis& injector) {
                           (void)injector.end_program(arguments.node, program_action::kill, {});
                       },
                       [](const fault_arguments& arguments, nemesis& injector) {
                           injector.restart(arguments.node);
                       }},
    // A stop is not weaker: it runs the program's handler, which a small edit can change.
    .weaker = nothing_weaker}};

constexpr std::array kill_sites{site_form{
    .verb = "kill",
    .place = site_place::node_end,
    .keyword = "for",
    .argument = fault_word::time,
    .required = false,
    .own = nullptr,
    .about = "SIGKILL ends the program at the event; it starts again after that time or never",
    .offered = offered_by_size<fault_kind::kill>,
    .fits = fits_running_program,
    .act =
        [](const fault_arguments& arguments, const passing& context, nemesis& injector) {
            return end_program_here(program_action::kill, arguments.time, context.here, injector);
        },
    .weaker =
        [](const fault_arguments& arguments, const site_label& site, const site_label&) {
            if (arguments.time != duration{0}) return std::vector<deviation>{};
            return std::vector{deviation{"kill", site, {"for", "5s"}}};
        }}};

/// A supervisor's restart, which peers hardly notice, and one that outlasts their usual timeouts.
constexpr std::array<duration, 2> kill_sizes{std::chrono::milliseconds(100),
                                             std::chrono::seconds(5)};

}  // namespace

constinit const fault_row kill_row{.plural = "kills",
                                   .usual = false,
                                   .makes_faulty = true,
                                   .needs_program = true,
                                   .scope = {},
                                   .sizes = kill_sizes,
                                   .windows = kill_windows,
                                   .sites = kill_sites,
                                   .gaps = no_gaps,
                                   .draw = [](const fault_draw& draw) -> std::optional<fault_step> {
                                       return fault_step{"kill", {draw.node.name()}};
                                   }};

}  // namespace partita
