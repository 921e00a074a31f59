#include <partita/faults/fault_row.hpp>
#include <partita/faults/kind.hpp>

namespace partita {
namespace {

disposition repeat(const fault_arguments& arguments, const passing& context) {
    if (!context.is_sent() || !context.touches(arguments)) return {};
    return disposition::duplicate(1, "duplicated");
}

constexpr std::array duplication_windows{
    window_form{.name = "duplication",
                .ended_by = {},
                .words = {fault_word::node, fault_word::peer, fault_word::none},
                .own = nullptr,
                .usual_time = {},
                .about = "messages that the node sends arrive twice",
                .effect = on_messages{repeat},
                .weaker = nothing_weaker}};

constexpr std::array duplication_sites{
    site_form{.verb = "duplicate",
              .place = site_place::leaving,
              .keyword = {},
              .argument = fault_word::none,
              .required = false,
              .own = nullptr,
              .about = "the message arrives twice",
              .offered = offered_by_size<fault_kind::duplication>,
              .fits = fits_every_message,
              .act = [](const fault_arguments&, const passing&,
                        nemesis&) { return disposition::duplicate(1, "duplicated"); },
              .weaker = nothing_weaker}};

}  // namespace

constinit const fault_row duplication_row{
    .plural = "duplications",
    .usual = true,
    .makes_faulty = false,
    .needs_program = false,
    .scope = {},
    .sizes = {},
    .windows = duplication_windows,
    .sites = duplication_sites,
    .gaps = no_gaps,
    .draw = [](const fault_draw& draw) -> std::optional<fault_step> {
        return duplication(draw.node.name());
    },
    .impact = node_impact::none,
    .loses_messages = false,
    .may_be_permanent = false,
    .needs_bound = false,
    .milder = nullptr,
    .includes = {},
    .effect = nullptr,
    .sentences = {},
    .in_programs = {.use = program_use::usual,
                    .is_hidden_by_tcp = true,
                    .placement = nullptr,
                    .has_other_forms = in_every_plan}};

}  // namespace partita
