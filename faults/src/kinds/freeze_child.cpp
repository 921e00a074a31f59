#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>

#include "children.hpp"

namespace partita {
namespace {

void freeze_one_child(node_id id, const std::string& word, nemesis& injector) {
    child_port* const children = injector.programs().children_of(id);
    if (children == nullptr) return;
    injector.programs().count(fault_kind::freeze_child);
    injector.programs().note_frozen_children(id, true);
    children->freeze_child(child_named(word));
}

constexpr std::array freeze_child_windows{window_form{
    .name = "freeze_child",
    .ended_by = {},
    .words = {fault_word::node, fault_word::own, fault_word::none},
    .own = &child_word,
    .usual_time = {},
    .about = "SIGSTOP halts one child process, chosen as for kill_child; the end continues all",
    .effect = on_nodes{[](const fault_arguments& arguments, nemesis& injector) {
                           freeze_one_child(arguments.node, arguments.text, injector);
                       },
                       [](const fault_arguments& arguments, nemesis& injector) {
                           injector.programs().note_frozen_children(arguments.node, false);
                           if (auto* const children =
                                   injector.programs().children_of(arguments.node))
                               children->thaw_children();
                       }},
    .weaker = nothing_weaker}};

constexpr std::array freeze_child_sites{site_form{
    .verb = "freeze_child",
    .place = site_place::node_end,
    .keyword = "for",
    .argument = fault_word::time,
    .required = true,
    .own = nullptr,
    .about = "SIGSTOP halts the child process that has run last, for that time",
    .offered = offered_by_size<fault_kind::freeze_child>,
    .fits = fits_children,
    .act =
        [](const fault_arguments& arguments, const passing& context, nemesis& injector) {
            if (!fits_children(arguments, context)) return disposition::pass();
            injector.note_at("freeze_child", context.here);
            freeze_one_child(context.here, "", injector);
            injector.inject_after(arguments.time, {"end", {"freeze_child", context.here.name()}});
            return disposition::pass();
        },
    .weaker = nothing_weaker}};

constexpr std::array freeze_child_sizes{duration(std::chrono::seconds(3))};

constexpr fault_effect freeze_child_effect{
    .key = "child_freezes", .singular = "freeze of a child", .plural = "freezes of children"};

constexpr std::array freeze_child_sentences{
    fault_sentence{"freeze_child", "a child process of ", " is frozen (SIGSTOP)"},
    fault_sentence{"end freeze_child", "the child processes of ", " continue (SIGCONT)"}};

placed_fault place_child_freeze(const placement_draw& draw) {
    if (!draw.place.site.empty() && *gen::coin()) return place_at_node(draw);
    return {draw.place.time, child_step(draw), draw.length()};
}

constexpr fault_placement freeze_child_placement{.name = "freeze of a child",
                                                 .suits = suits_children,
                                                 .nodes_min = 1,
                                                 .hits_several_nodes = false,
                                                 .interrupts_recovery = false,
                                                 .generator = gen::fault_by<place_child_freeze>};

}  // namespace

constinit const fault_row freeze_child_row{
    .plural = "freezes of child processes",
    .usual = false,
    .makes_faulty = true,
    .needs_program = true,
    .scope = {},
    .sizes = freeze_child_sizes,
    .windows = freeze_child_windows,
    .sites = freeze_child_sites,
    .gaps = no_gaps,
    .draw = [](const fault_draw&) -> std::optional<fault_step> { return std::nullopt; },
    .impact = node_impact::none,
    .loses_messages = false,
    .may_be_permanent = false,
    .needs_bound = true,
    .milder = nullptr,
    .includes = {},
    .effect = &freeze_child_effect,
    .sentences = freeze_child_sentences,
    .in_programs = {.use = program_use::usual,
                    .is_hidden_by_tcp = false,
                    .placement = &freeze_child_placement,
                    .has_other_forms = in_no_plan,
                    .within_machine = fault_kind::freeze}};

}  // namespace partita
