#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>

#include "children.hpp"

namespace partita {
namespace {

void kill_one_child(node_id id, const std::string& word, nemesis& injector) {
    child_port* const children = injector.programs().children_of(id);
    if (children == nullptr) return;
    injector.programs().count(fault_kind::kill_child);
    children->kill_child(child_named(word));
}

constexpr std::array kill_child_windows{window_form{
    .name = "kill_child",
    .ended_by = "kill_child",
    .words = {fault_word::node, fault_word::own, fault_word::none},
    .own = &child_word,
    .usual_time = {},
    .about =
        "SIGKILL ends one child process: the Nth oldest, one with that name, or the last to run",
    .effect = on_nodes{[](const fault_arguments& arguments, nemesis& injector) {
                           kill_one_child(arguments.node, arguments.text, injector);
                       },
                       [](const fault_arguments&, nemesis&) {}},
    .weaker = nothing_weaker}};

constexpr std::array kill_child_sites{
    site_form{.verb = "kill_child",
              .place = site_place::node_end,
              .keyword = {},
              .argument = fault_word::none,
              .required = false,
              .own = nullptr,
              .about = "SIGKILL ends the child process that has run last",
              .offered = offered_by_size<fault_kind::kill_child>,
              .fits = fits_children,
              .act =
                  [](const fault_arguments& arguments, const passing& context, nemesis& injector) {
                      if (!fits_children(arguments, context)) return disposition::pass();
                      injector.note_at("kill_child", context.here);
                      kill_one_child(context.here, "", injector);
                      return disposition::pass();
                  },
              .weaker = nothing_weaker}};

constexpr fault_effect kill_child_effect{
    .key = "child_kills", .singular = "kill of a child", .plural = "kills of children"};

constexpr std::array kill_child_sentences{
    fault_sentence{"kill_child", "a child process of ", " is killed (SIGKILL)"}};

/// At a request, the child that has run last is seldom the one that will get it.
placed_fault place_child_kill(const placement_draw& draw) {
    const bool is_at_own_event =
        !draw.place.site.empty() && !draw.place.site.parts().is_at_receive();
    if (is_at_own_event && *gen::coin()) return draw.at_site("kill_child");
    return {draw.place.time, child_step(draw), duration{0}};
}

constexpr fault_placement kill_child_placement{.name = "kill of a child",
                                               .suits = suits_children,
                                               .nodes_min = 1,
                                               .hits_several_nodes = false,
                                               .interrupts_recovery = false,
                                               .generator = gen::fault_by<place_child_kill>};

}  // namespace

constinit const fault_row kill_child_row{
    .plural = "kills of child processes",
    .usual = false,
    .makes_faulty = true,
    .needs_program = true,
    .scope = {},
    .sizes = {},
    .windows = kill_child_windows,
    .sites = kill_child_sites,
    .gaps = no_gaps,
    .draw = [](const fault_draw&) -> std::optional<fault_step> { return std::nullopt; },
    .impact = node_impact::none,
    .loses_messages = false,
    .may_be_permanent = false,
    .needs_bound = true,
    .milder = nullptr,
    .includes = {},
    .effect = &kill_child_effect,
    .sentences = kill_child_sentences,
    .in_programs = {.use = program_use::usual,
                    .is_hidden_by_tcp = false,
                    .placement = &kill_child_placement,
                    .has_other_forms = in_no_plan,
                    .within_machine = fault_kind::kill}};

}  // namespace partita
