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

constexpr fault_effect kill_effect{.key = "kills", .singular = "kill", .plural = "kills"};

constexpr std::array kill_sentences{
    fault_sentence{"kill", "the program of ", " is killed (SIGKILL)"}};

/// Both end the program while its machine runs on, so a failure after either is one bug.
constexpr std::array kill_includes{fault_kind::stop};

constexpr fault_placement kill_placement{
    .shape = fault_shape::kill,
    .weight = 6,
    .at_moments = {.request = 3,
                   .reply = 3,
                   .sync = 4,
                   .write = 3,
                   .message = 5,
                   .heartbeat = 1,
                   .output = 2,
                   .time = 1},
    .suits = suits_every_moment,
    .lengths = restart_lengths,
    .nodes_min = 1,
    .hits_several_nodes = true,
    .interrupts_recovery = true,
    .place = place_at_node,
};

}  // namespace

constinit const fault_row kill_row{
    .plural = "kills",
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
    },
    .impact = node_impact::ends,
    .loses_messages = false,
    .may_be_permanent = true,
    .needs_bound = true,
    .milder = nullptr,
    .includes = kill_includes,
    .effect = &kill_effect,
    .sentences = kill_sentences,
    .in_programs = {.use = program_use::basic,
                    .is_hidden_by_tcp = false,
                    .placement = &kill_placement,
                    .has_other_forms = in_no_plan},
};

}  // namespace partita
