#include <partita/faults/fault_row.hpp>
#include <partita/faults/kind.hpp>

namespace partita {
namespace {

disposition keep_backlog(const fault_arguments&, const passing& context, nemesis&) {
    if (context.alternative != nullptr) *context.alternative = 1;
    return {};
}

constexpr std::array backlog_sites{
    site_form{.verb = "deliver",
              .place = site_place::backlog,
              .keyword = {},
              .argument = fault_word::none,
              .required = false,
              .own = nullptr,
              .about = "the messages that the node misses through that crash reach its next "
                       "incarnation, if they wait at most 10s and their senders stay up",
              .offered = offered_by_size<fault_kind::backlog>,
              .fits = fits_every_message,
              .act = keep_backlog,
              .weaker = nothing_weaker}};

}  // namespace

constinit const fault_row backlog_row{
    .plural = "backlogs",
    .usual = true,
    .makes_faulty = false,
    .needs_program = false,
    .scope = "messages that reach a node after its restart",
    .sizes = {},
    .windows = {},
    .sites = backlog_sites,
    .gaps = no_gaps,
    .draw = [](const fault_draw&) -> std::optional<fault_step> { return std::nullopt; },
    .impact = node_impact::none,
    .loses_messages = false,
    .may_be_permanent = false,
    .needs_bound = false,
    .milder = nullptr,
    .includes = {},
    .effect = nullptr,
    .sentences = {},
    .in_programs = {.use = program_use::never,
                    .is_hidden_by_tcp = false,
                    .placement = nullptr,
                    .has_other_forms = in_no_plan}};

}  // namespace partita
