#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>

#include "programs.hpp"

namespace partita {
namespace {

constexpr std::array reboot_windows{window_form{
    .name = "reboot",
    .ended_by = "restart",
    .words = {fault_word::node, fault_word::none, fault_word::none},
    .own = nullptr,
    .usual_time = {},
    .about = "all containers lose power; at `restart`, this one starts first and the others follow",
    .effect = on_nodes{[](const fault_arguments& arguments, nemesis& injector) {
                           injector.reboot(arguments.node);
                       },
                       [](const fault_arguments& arguments, nemesis& injector) {
                           injector.restart(arguments.node);
                       }},
    .weaker = nothing_weaker}};

constexpr std::array reboot_sites{site_form{
    .verb = "reboot",
    .place = site_place::node_end,
    .keyword = "for",
    .argument = fault_word::time,
    .required = false,
    .own = nullptr,
    .about = "all containers lose power just before the event, and start after that time or never",
    .offered = offered_by_size<fault_kind::reboot>,
    .fits = [](const fault_arguments&,
               const passing& context) { return context.machine != nullptr; },
    .act =
        [](const fault_arguments& arguments, const passing& context, nemesis& injector) {
            if (context.machine == nullptr) return disposition::pass();
            injector.note_at("reboot", context.here);
            injector.reboot(context.here);
            if (arguments.time > duration{0}) injector.restart_after(context.here, arguments.time);
            return disposition::drop("node crashed");
        },
    .weaker = with_restart<fault_kind::reboot>}};

constexpr std::array reboot_sizes{duration(std::chrono::seconds(5))};

constexpr fault_effect reboot_effect{.key = "reboots", .singular = "reboot", .plural = "reboots"};

constexpr std::array reboot_sentences{
    fault_sentence{"reboot", "the host of all containers loses power; ", " will start first"}};

constexpr milder_fault reboot_milder{.kind = fault_kind::crash,
                                     .at_site =
                                         [](const deviation& it) {
                                             return deviation{"crash", it.site, it.arguments};
                                         },
                                     .lets_event_complete = false};

constexpr std::array reboot_includes{fault_kind::crash, fault_kind::kill};

constexpr fault_placement reboot_placement{
    .name = "reboot",
    .suits = suits_every_moment,
    .nodes_min = 1,
    .hits_several_nodes = false,
    .interrupts_recovery = false,
    .generator = gen::fault_by<place_at_node>,
};

}  // namespace

constinit const fault_row reboot_row{
    .plural = "reboots",
    .usual = false,
    .makes_faulty = true,
    .needs_program = true,
    .scope = {},
    .sizes = reboot_sizes,
    .windows = reboot_windows,
    .sites = reboot_sites,
    .gaps = no_gaps,
    .draw = [](const fault_draw& draw) -> std::optional<fault_step> {
        return fault_step{"reboot", {draw.node.name()}};
    },
    .impact = node_impact::ends,
    .loses_messages = false,
    .may_be_permanent = false,
    .needs_bound = true,
    .milder = &reboot_milder,
    .includes = reboot_includes,
    .effect = &reboot_effect,
    .sentences = reboot_sentences,
    .in_programs = {.use = program_use::usual,
                    .is_hidden_by_tcp = false,
                    .placement = &reboot_placement,
                    .has_other_forms = in_no_plan,
                    .need = program_need::containers},
};

}  // namespace partita
