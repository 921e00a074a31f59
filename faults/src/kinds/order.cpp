#include <partita/faults/gaps.hpp>
#include <partita/faults/kind.hpp>

#include "waits.hpp"

namespace partita {
namespace {

constexpr std::array order_sites =
    waits_of("hold", "holds the message and later ones in its lane until the event");

std::vector<search_gap> order_gaps(const fault_plan& plan) {
    std::vector<search_gap> gaps = gaps_of_waits();
    if (plan.reverses(fault_kind::delay)) return gaps;
    gaps.push_back({gap_subject::past_timer, "a message after a later timer of its node (delay)"});
    gaps.push_back(gap_of_quiet());
    return gaps;
}

}  // namespace

constinit const fault_row order_row{
    .plural = "orders of messages",
    .usual = true,
    .makes_faulty = false,
    .needs_program = false,
    .scope = {},
    .sizes = {},
    .windows = {},
    .sites = order_sites,
    .gaps = order_gaps,
    .draw = [](const fault_draw&) -> std::optional<fault_step> { return std::nullopt; },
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
