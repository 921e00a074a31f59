#include <partita/faults/gaps.hpp>
#include <partita/faults/kind.hpp>

#include "programs.hpp"

namespace partita {
namespace {

constexpr std::array stall_sites{site_form{
    .verb = "stall",
    .place = site_place::thread,
    .keyword = "for",
    .argument = fault_word::time,
    .required = true,
    .own = nullptr,
    .about = "one thread of a program waits there, as if it had lost its processor",
    .offered = offered_by_size<fault_kind::stall>,
    .fits = [](const fault_arguments&, const passing& context) { return context.stall != nullptr; },
    .act =
        [](const fault_arguments& arguments, const passing& context, nemesis&) {
            if (context.stall != nullptr) *context.stall += arguments.time;
            return disposition::pass();
        },
    .weaker = nothing_weaker}};

/// Longer than the time slices of CPython and Go, so that these switch too.
constexpr std::array stall_sizes{duration(std::chrono::milliseconds(25))};

std::vector<search_gap> stall_gaps(const fault_plan&) {
    return {
        {gap_subject::argument, "stalls while a program has only one thread"},
        {gap_subject::no_schedule, "weak orders of memory"},
        {gap_subject::argument,
         "stalls at instructions that touch only the stack, or are in the C library"},
        {gap_subject::argument,
         "stalls at string instructions, or after a label of a computed goto"},
        {gap_subject::argument,
         "stalls inside an update such as x += 1, unless processor-count > 1"},
        {gap_subject::argument, "stalls at most memory accesses of a very large system library"},
        {gap_subject::argument,
         "stalls after the first 256 visits of an instruction (fewer in a large file), or "
         "after 200,000 visits on a node"}};
}

constexpr fault_effect stall_effect{.key = "stalls", .singular = "stall", .plural = "stalls"};

}  // namespace

constinit const fault_row stall_row{
    .plural = "stalls",
    .usual = false,
    .makes_faulty = false,
    .needs_program = true,
    .scope = "of one thread",
    .sizes = stall_sizes,
    .windows = {},
    .sites = stall_sites,
    .gaps = stall_gaps,
    .draw = [](const fault_draw&) -> std::optional<fault_step> { return std::nullopt; },
    .impact = node_impact::none,
    .loses_messages = false,
    .may_be_permanent = false,
    .needs_bound = true,
    .milder = nullptr,
    .includes = {},
    .effect = &stall_effect,
    .sentences = {},
    .in_programs = {.use = program_use::usual,
                    .is_hidden_by_tcp = false,
                    .placement = nullptr,
                    .has_other_forms = in_no_plan}};

}  // namespace partita
