#include <partita/faults/fault_row.hpp>
#include <partita/faults/kind.hpp>
#include <partita/faults/nemesis.hpp>
#include <partita/runtime/overlay.hpp>

namespace partita {
namespace {

/// Applications can define overlays, so the name is only checked during a trial.
constexpr own_word overlay_word{
    .shown = "OVERLAY",
    .expected = "an overlay such as hyparview or hyparview:active=4",
    .example = "hyparview:active=4",
    .fits = [](std::string_view word) { return !word.empty() && word.front() != ':'; }};

constexpr std::array overlay_windows{
    window_form{.name = "switch",
                .ended_by = "switch",
                .words = {fault_word::node, fault_word::own, fault_word::none},
                .own = &overlay_word,
                .usual_time = {},
                .about = "the node switches the cluster to another overlay",
                .effect = on_nodes{[](const fault_arguments& arguments, nemesis& injector) {
                                       injector.change_overlay(arguments.node, arguments.text);
                                   },
                                   [](const fault_arguments&, nemesis&) {}},
                .weaker = nothing_weaker}};

}  // namespace

constinit const fault_row overlay_change_row{
    .plural = "changes of the overlay",
    .usual = false,
    .makes_faulty = false,
    .needs_program = false,
    .scope = {},
    .sizes = {},
    .windows = overlay_windows,
    .sites = {},
    .gaps = no_gaps,
    .draw = [](const fault_draw& draw) -> std::optional<fault_step> {
        std::vector<std::string_view> all;
        for (const overlay_kind each : all_overlays()) {
            const overlay_row& row = row_of(each);
            if (!row.has_roles && !row.takes_all) all.push_back(row.name);
        }
        return fault_step{"switch",
                          {draw.node.name(), std::string(all.at(draw.bits % all.size()))}};
    },
    .impact = node_impact::none,
    .loses_messages = false,
    .may_be_permanent = false,
    .needs_bound = false,
    .milder = nullptr,
    .includes = {},
    .effect = nullptr,
    .sentences = {},
    .in_programs = {.use = program_use::on_request,
                    .is_hidden_by_tcp = false,
                    .placement = nullptr,
                    .has_other_forms = in_every_plan}};

}  // namespace partita
