#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>

#include "programs.hpp"

namespace partita {
namespace {

constexpr std::array freeze_windows{window_form{
    .name = "freeze",
    .ended_by = "thaw",
    .words = {fault_word::node, fault_word::none, fault_word::none},
    .own = nullptr,
    .usual_time = {},
    .about = "SIGSTOP halts the node's program; the machine still accepts connections and data",
    .effect = on_nodes{[](const fault_arguments& arguments, nemesis& injector) {
                           injector.programs().freeze(arguments.node);
                       },
                       [](const fault_arguments& arguments, nemesis& injector) {
                           injector.programs().thaw(arguments.node);
                       }},
    .weaker = nothing_weaker}};

constexpr std::array freeze_sites{site_form{
    .verb = "freeze",
    .place = site_place::node_end,
    .keyword = "for",
    .argument = fault_word::time,
    .required = true,
    .own = nullptr,
    .about = "SIGSTOP halts the program at the event, and SIGCONT follows after that time",
    .offered = offered_by_size<fault_kind::freeze>,
    .fits = fits_running_program,
    .act =
        [](const fault_arguments& arguments, const passing& context, nemesis& injector) {
            if (!runs_program(context.here, injector)) return disposition::pass();
            injector.note_at("freeze", context.here);
            injector.programs().freeze(context.here);
            injector.inject_after(arguments.time, {"thaw", {context.here.name()}});
            return disposition::pass();
        },
    .weaker = nothing_weaker}};

constexpr std::array freeze_sizes{duration(std::chrono::seconds(3))};

constexpr fault_effect freeze_effect{.key = "freezes", .singular = "freeze", .plural = "freezes"};

constexpr std::array freeze_sentences{
    fault_sentence{"freeze", "the program of ", " is frozen (SIGSTOP)"},
    fault_sentence{"thaw", "the program of ", " continues (SIGCONT)"}};

constexpr fault_placement freeze_placement{
    .name = "freeze",
    .suits = suits_every_moment,
    .nodes_min = 1,
    .hits_several_nodes = true,
    .interrupts_recovery = false,
    .generator = gen::fault_by<place_at_node>,
};

}  // namespace

constinit const fault_row freeze_row{
    .plural = "freezes",
    .usual = false,
    .makes_faulty = true,
    .needs_program = true,
    .scope = {},
    .sizes = freeze_sizes,
    .windows = freeze_windows,
    .sites = freeze_sites,
    .gaps = no_gaps,
    .draw = [](const fault_draw& draw) -> std::optional<fault_step> {
        return fault_step{"freeze", {draw.node.name()}};
    },
    .impact = node_impact::halts,
    .loses_messages = false,
    .may_be_permanent = false,
    .needs_bound = true,
    .milder = nullptr,
    .includes = {},
    .effect = &freeze_effect,
    .sentences = freeze_sentences,
    .in_programs = {.use = program_use::basic,
                    .is_hidden_by_tcp = false,
                    .placement = &freeze_placement,
                    .has_other_forms = in_no_plan}};

}  // namespace partita
