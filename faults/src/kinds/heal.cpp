#include <algorithm>
#include <array>

#include <partita/faults/fault.hpp>
#include <partita/faults/gaps.hpp>
#include <partita/faults/kind.hpp>
#include <partita/faults/nemesis.hpp>

namespace partita {
namespace {

constexpr std::array heal_sites{site_form{
    .verb = "heal",
    .place = site_place::node,
    .keyword = {},
    .argument = fault_word::none,
    .required = false,
    .own = nullptr,
    .about = "all partitions end just before the event",
    .offered = offered_by_size<fault_kind::heal>,
    .fits =
        [](const fault_arguments&, const passing& context) {
            return context.operation == nullptr &&
                   std::any_of(
                       context.lasting.begin(), context.lasting.end(),
                       [](const read_fault& each) { return each.kind == fault_kind::partition; });
        },
    .act =
        [](const fault_arguments&, const passing&, nemesis& injector) {
            injector.apply(heal());
            return disposition::pass();
        },
    .weaker = nothing_weaker}};

std::vector<search_gap> heal_gaps(const fault_plan&) {
    return {{gap_subject::at_disk, "heals at a disk operation"}};
}

}  // namespace

constinit const fault_row heal_row{
    .plural = "heals",
    .usual = false,
    .makes_faulty = false,
    .needs_program = false,
    .scope = {},
    .sizes = {},
    .windows = {},
    .sites = heal_sites,
    .gaps = heal_gaps,
    .draw = [](const fault_draw&) -> std::optional<fault_step> { return heal(); },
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
                    .has_other_forms = in_no_plan}};

}  // namespace partita
