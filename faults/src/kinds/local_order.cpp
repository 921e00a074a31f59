#include <partita/faults/gaps.hpp>
#include <partita/faults/kind.hpp>

#include "waits.hpp"

namespace partita {
namespace {

constexpr std::array local_order_sites =
    waits_of("hold",
             "holds a timer, the end of a write or a message of the node to itself, and the later "
             "ones of the same sort, until the event",
             site_place::local);

std::vector<search_gap> local_order_gaps(const fault_plan&) {
    std::vector<search_gap> gaps = gaps_of_waits();
    gaps.push_back({gap_subject::no_schedule, "a timer before an earlier timer of its node"});
    return gaps;
}

}  // namespace

constinit const fault_row local_order_row{
    .plural = "orders of local events",
    .usual = true,
    .makes_faulty = false,
    .needs_program = false,
    .scope = "timers, ends of writes, messages to self",
    .sizes = {},
    .windows = {},
    .sites = local_order_sites,
    .gaps = local_order_gaps,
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
                    .has_other_forms = in_every_plan}};

}  // namespace partita
