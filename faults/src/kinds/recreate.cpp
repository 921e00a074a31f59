#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>

#include "programs.hpp"

namespace partita {
namespace {

/// A node that is no container is only stopped.
bool stop_for_recreation(node_id id, nemesis& injector) {
    if (container_port* const container = injector.programs().container_of(id))
        container->announce(host_event::recreation);
    return injector.end_program(id, program_action::stop, usual_grace, fault_kind::recreate);
}

constexpr std::array recreate_windows{window_form{
    .name = "recreate",
    .ended_by = "restart",
    .words = {fault_word::node, fault_word::none, fault_word::none},
    .own = nullptr,
    .usual_time = {},
    .about = "a deployment: the container stops, and `restart` starts a new one with its volumes",
    .effect = on_nodes{[](const fault_arguments& arguments, nemesis& injector) {
                           (void)stop_for_recreation(arguments.node, injector);
                       },
                       [](const fault_arguments& arguments, nemesis& injector) {
                           injector.restart(arguments.node);
                       }},
    .weaker = nothing_weaker}};

constexpr std::array recreate_sites{site_form{
    .verb = "recreate",
    .place = site_place::node_end,
    .keyword = "for",
    .argument = fault_word::time,
    .required = false,
    .own = nullptr,
    .about = "the container stops at the event; a new one starts after that time or never",
    .offered = offered_by_size<fault_kind::recreate>,
    .fits = fits_running_program,
    .act =
        [](const fault_arguments& arguments, const passing& context, nemesis& injector) {
            if (!runs_program(context.here, injector)) return disposition::pass();
            injector.note_at("recreate", context.here);
            if (stop_for_recreation(context.here, injector) && arguments.time > duration{0})
                injector.restart_after(context.here, arguments.time);
            return disposition::pass();
        },
    .weaker = with_restart<fault_kind::recreate>}};

constexpr std::array recreate_sizes{duration(std::chrono::seconds(1))};

constexpr fault_effect recreate_effect{
    .key = "recreations", .singular = "new container", .plural = "new containers"};

constexpr std::array recreate_sentences{
    fault_sentence{"recreate", "the container of ",
                   " is stopped, and a new one will take its place with only its volumes"}};

constexpr milder_fault recreate_milder{.kind = fault_kind::stop,
                                       .at_site =
                                           [](const deviation& it) {
                                               return deviation{"stop", it.site, it.arguments};
                                           },
                                       .lets_event_complete = false};

constexpr std::array recreate_includes{fault_kind::stop, fault_kind::kill};

/// What a deployment loses is there only after some work, and a stop tries the rest.
constexpr fault_placement recreate_placement{
    .name = "recreate",
    .suits = suits_every_moment,
    .nodes_min = 1,
    .hits_several_nodes = false,
    .interrupts_recovery = false,
    .generator = gen::fault_by<place_at_node>,
};

}  // namespace

constinit const fault_row recreate_row{
    .plural = "new containers",
    .usual = false,
    .makes_faulty = true,
    .needs_program = true,
    .scope = {},
    .sizes = recreate_sizes,
    .windows = recreate_windows,
    .sites = recreate_sites,
    .gaps = no_gaps,
    .draw = [](const fault_draw& draw) -> std::optional<fault_step> {
        return fault_step{"recreate", {draw.node.name()}};
    },
    .impact = node_impact::ends,
    .loses_messages = false,
    .may_be_permanent = false,
    .needs_bound = true,
    .milder = &recreate_milder,
    .includes = recreate_includes,
    .effect = &recreate_effect,
    .sentences = recreate_sentences,
    .in_programs = {.use = program_use::usual,
                    .is_hidden_by_tcp = false,
                    .placement = &recreate_placement,
                    .has_other_forms = in_no_plan,
                    .need = program_need::containers},
};

}  // namespace partita
