#include <partita/faults/fault_row.hpp>
#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>
#include <partita/faults/nemesis.hpp>
#include <partita/faults/placement.hpp>
#include <partita/schedules/codec.hpp>

namespace partita {
namespace {

constexpr std::array pause_windows{window_form{
    .name = "pause",
    .ended_by = "resume",
    .words = {fault_word::node, fault_word::none, fault_word::none},
    .own = nullptr,
    .usual_time = {},
    .about = "the node handles no events until `resume`",
    .effect = on_nodes{
        [](const fault_arguments& arguments, nemesis& injector) { injector.pause(arguments.node); },
        [](const fault_arguments& arguments, nemesis& injector) {
            injector.resume(arguments.node);
        }},
    .weaker = nothing_weaker}};

constexpr std::array pause_sites{site_form{
    .verb = "pause",
    .place = site_place::node,
    .keyword = "for",
    .argument = fault_word::time,
    .required = true,
    .own = nullptr,
    .about = "the node pauses just before the event",
    .offered = offered_by_size<fault_kind::pause>,
    .fits = fits_every_message,
    .act =
        [](const fault_arguments& arguments, const passing& context, nemesis& injector) {
            injector.note_at("pause", context.here);
            injector.stall(context.here, arguments.time);
            injector.resume_after(context.here, arguments.time);
            return disposition::pass();
        },
    .weaker =
        [](const fault_arguments& arguments, const site_label&, const site_label& message) {
            return std::vector{deviation{"delay", message, {"by", to_text(arguments.time)}}};
        }}};

constexpr std::array pause_sizes{duration(std::chrono::seconds(3))};

constexpr milder_fault pause_milder{.kind = fault_kind::freeze,
                                    .at_site =
                                        [](const deviation& line) {
                                            return deviation{"freeze", line.site, line.arguments};
                                        },
                                    .lets_event_complete = false};

constexpr std::array pause_includes{fault_kind::freeze};

constexpr fault_placement pause_placement{
    .name = "pause",
    .suits = suits_every_moment,
    .nodes_min = 1,
    .hits_several_nodes = true,
    .interrupts_recovery = false,
    .generator = gen::fault_by<place_at_node>,
};

}  // namespace

constinit const fault_row pause_row{
    .plural = "pauses",
    .usual = true,
    .makes_faulty = true,
    .needs_program = false,
    .scope = {},
    .sizes = pause_sizes,
    .windows = pause_windows,
    .sites = pause_sites,
    .gaps = no_gaps,
    .draw = [](const fault_draw& draw) -> std::optional<fault_step> {
        return pause(draw.node.name());
    },
    .impact = node_impact::halts,
    .loses_messages = false,
    .may_be_permanent = false,
    .needs_bound = false,
    .milder = &pause_milder,
    .includes = pause_includes,
    .effect = nullptr,
    .sentences = {},
    .in_programs = {.use = program_use::usual,
                    .is_hidden_by_tcp = false,
                    .placement = &pause_placement,
                    .has_other_forms = in_no_plan}};

}  // namespace partita
