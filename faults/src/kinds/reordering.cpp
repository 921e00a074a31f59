#include <algorithm>

#include <partita/faults/gaps.hpp>
#include <partita/faults/kind.hpp>

#include "waits.hpp"

namespace partita {
namespace {

/// Delays each message with probability 1/2 (seeded).
disposition delay_at_random(const fault_arguments& arguments, const passing& context) {
    if (!context.is_sent() || !context.touches(arguments) || arguments.time == duration{0})
        return {};
    if (!context.random.chance(1, 2)) return {};
    const auto delay_max = static_cast<std::uint64_t>(arguments.time.count());
    return disposition::reorder(
        duration(static_cast<std::int64_t>(context.random.below(delay_max) + 1)), "overtaken");
}

constexpr std::array reordering_windows{
    window_form{.name = "reordering",
                .ended_by = {},
                .words = {fault_word::node, fault_word::peer, fault_word::time},
                .own = nullptr,
                .usual_time = std::chrono::milliseconds(10),
                .about = "each message that the node sends has a 50% chance to be delayed by up to "
                         "the duration; others overtake it",
                .effect = on_messages{delay_at_random},
                .weaker = nothing_weaker}};

constexpr auto reordering_waits =
    waits_of("reorder", "holds only this message until the event; others overtake it");
constexpr std::array reordering_sites{
    site_form{.verb = "reorder",
              .place = site_place::leaving,
              .keyword = "by",
              .argument = fault_word::time,
              .required = true,
              .own = nullptr,
              .about = "delays only this message; others overtake it",
              .offered = offered_by_own_size<fault_kind::reordering>,
              .fits = fits_every_message,
              .act = [](const fault_arguments& arguments, const passing&,
                        nemesis&) { return disposition::reorder(arguments.time, "overtaken"); },
              .weaker = nothing_weaker},
    reordering_waits[0], reordering_waits[1]};

constexpr std::array reordering_sizes{duration(std::chrono::milliseconds(10))};

std::vector<search_gap> reordering_gaps(const fault_plan& plan) {
    if (!plan.reverses(fault_kind::reordering)) return {};
    std::vector<search_gap> gaps = gaps_of_waits();
    if (!plan.reverses(fault_kind::delay)) gaps.push_back(gap_of_quiet());
    return gaps;
}

}  // namespace

constinit const fault_row reordering_row{
    .plural = "reorderings",
    .usual = true,
    .makes_faulty = false,
    .needs_program = false,
    .scope = {},
    .sizes = reordering_sizes,
    .windows = reordering_windows,
    .sites = reordering_sites,
    .gaps = reordering_gaps,
    .draw = [](const fault_draw& draw) -> std::optional<fault_step> {
        return reordering(draw.node.name(), draw.plan.size_of(fault_kind::reordering));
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
