#include <partita/faults/gaps.hpp>
#include <partita/faults/nemesis.hpp>

namespace partita {
namespace {

/// A batch of the storage has none: it can be lost, but has no offset and no bits.
bool has_bytes(const fault_arguments&, const passing& context) {
    return context.operation->bytes != 0;
}

constexpr site_form silent_fault(std::string_view verb, std::string_view summary,
                                 disposition (*act)(const fault_arguments&, const passing&,
                                                    nemesis&),
                                 std::string_view keyword = {}) {
    return {.verb = verb,
            .place = site_place::writing,
            .keyword = keyword,
            .argument = keyword.empty() ? fault_word::none : fault_word::bit,
            .required = false,
            .own = nullptr,
            .about = summary,
            .offered = [](const site_offer&) { return std::vector<fault_arguments>(1); },
            .fits = keyword.empty() ? fits_every_message : has_bytes,
            .act = act,
            .weaker = nothing_weaker};
}

constexpr std::array disk_corruption_sites{
    silent_fault("lose", "the write reports success but is discarded",
                 [](const fault_arguments&, const passing& context, nemesis&) {
                     if (context.operation != nullptr) context.operation->lost = true;
                     return disposition::pass();
                 }),
    silent_fault(
        "misdirect", "the write goes to that offset; by default, directly after the intended range",
        [](const fault_arguments& arguments, const passing& context, nemesis&) {
            disk_operation* const operation = context.operation;
            if (operation != nullptr)
                operation->offset = arguments.bit.value_or(operation->offset + operation->bytes);
            return disposition::pass();
        },
        "to"),
    silent_fault(
        "rot", "one bit of the data is flipped when it is read; without `bit`, the site selects it",
        [](const fault_arguments& arguments, const passing& context, nemesis&) {
            if (context.operation != nullptr)
                context.operation->flipped = arguments.bit.value_or(context.site.value);
            return disposition::pass();
        },
        "bit")};

std::vector<search_gap> disk_corruption_gaps(const fault_plan&) {
    return {{gap_subject::argument, "more than one offset of a misdirected write", "misdirect"},
            {gap_subject::argument, "more than one choice of the rotten bit in a write", "rot"}};
}

}  // namespace

constinit const fault_row disk_corruption_row{
    .plural = "writes lost, misdirected or rotten",
    .usual = false,
    .makes_faulty = false,
    .needs_program = false,
    .scope = {},
    .sizes = {},
    .windows = {},
    .sites = disk_corruption_sites,
    .gaps = disk_corruption_gaps,
    .draw = [](const fault_draw&) -> std::optional<fault_step> { return std::nullopt; },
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
