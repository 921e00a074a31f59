#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>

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
    .weaker = with_restart<fault_kind::stop>}};

constexpr std::array stop_sizes{duration(std::chrono::seconds(1))};

constexpr fault_effect stop_effect{.key = "stops", .singular = "stop", .plural = "stops"};

constexpr std::array stop_sentences{
    fault_sentence{"stop", "the program of ", " is asked to stop (SIGTERM)"}};

constexpr std::array stop_includes{fault_kind::kill};

constexpr fault_placement stop_placement{
    .name = "stop",
    .suits = suits_every_moment,
    .nodes_min = 1,
    .hits_several_nodes = false,
    .interrupts_recovery = false,
    .generator = gen::fault_by<place_at_node>,
};

}  // namespace

constinit const fault_row stop_row{
    .plural = "stops",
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
    },
    .impact = node_impact::ends,
    .loses_messages = false,
    .may_be_permanent = true,
    .needs_bound = true,
    .milder = nullptr,
    .includes = stop_includes,
    .effect = &stop_effect,
    .sentences = stop_sentences,
    .in_programs = {.use = program_use::usual,
                    .is_hidden_by_tcp = false,
                    .placement = &stop_placement,
                    .has_other_forms = in_no_plan},
};

}  // namespace partita
