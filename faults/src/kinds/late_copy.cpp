#include <partita/faults/gaps.hpp>
#include <partita/faults/kind.hpp>
#include <partita/text/duration.hpp>

namespace partita {
namespace {

constexpr auto default_delay = std::chrono::milliseconds(20);

disposition repeat_later(const fault_arguments& arguments) {
    return disposition::duplicate(1, "duplicated", arguments.time);
}

constexpr std::array late_copy_windows{
    window_form{.name = "late_copies",
                .ended_by = {},
                .words = {fault_word::node, fault_word::peer, fault_word::time},
                .own = nullptr,
                .usual_time = default_delay,
                .about = "messages that the node sends arrive again after the duration",
                .effect = on_messages{[](const fault_arguments& arguments, const passing& context) {
                    return context.is_sent() && context.touches(arguments) ? repeat_later(arguments)
                                                                           : disposition{};
                }},
                .weaker = [](const fault_arguments& arguments, const std::vector<node_id>&) {
                    return std::vector{duplication(arguments.node.name(),
                                                   arguments.peer ? arguments.peer->name() : "")};
                }}};

constexpr std::array late_copy_sites{
    site_form{.verb = "duplicate",
              .place = site_place::leaving,
              .keyword = "by",
              .argument = fault_word::time,
              .required = true,
              .own = nullptr,
              .about = "a copy arrives after that delay; messages sent in between arrive first",
              .offered = offered_by_size<fault_kind::late_copy>,
              .fits = fits_every_message,
              .act = [](const fault_arguments& arguments, const passing&,
                        nemesis&) { return repeat_later(arguments); },
              .weaker =
                  [](const fault_arguments&, const site_label& site, const site_label&) {
                      return std::vector{deviation{"duplicate", site, {}}};
                  }}};

constexpr std::array late_copy_sizes{duration(default_delay)};

std::vector<search_gap> late_copy_gaps(const fault_plan&) {
    // The copy is in flight on a connection, which the crash closes.
    return {
        {gap_subject::no_schedule, "late copies that arrive after a restart of their receiver"}};
}

}  // namespace

constinit const fault_row late_copy_row{
    .plural = "late copies",
    .usual = false,
    .makes_faulty = false,
    .needs_program = false,
    .scope = {},
    .sizes = late_copy_sizes,
    .windows = late_copy_windows,
    .sites = late_copy_sites,
    .gaps = late_copy_gaps,
    .draw = [](const fault_draw& draw) -> std::optional<fault_step> {
        const duration late = draw.plan.size_of(fault_kind::late_copy);
        return fault_step{"late_copies", {draw.node.name(), to_text(late)}};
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
                    .is_hidden_by_tcp = true,
                    .placement = nullptr,
                    .has_other_forms = in_every_plan}};

}  // namespace partita
