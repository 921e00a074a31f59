#include <partita/faults/fault_row.hpp>
#include <partita/faults/kind.hpp>

namespace partita {
namespace {

std::vector<fault_arguments> other_alternatives(const site_offer& offer) {
    std::vector<fault_arguments> all;
    for (std::uint32_t each = 1; each < offer.alternatives_max; ++each)
        all.emplace_back().bit = each;
    return all;
}

/// A random search cannot know how many alternatives a site will have, so the numbers wrap around.
disposition take_alternative(const fault_arguments& arguments, const passing& context, nemesis&) {
    if (context.alternative != nullptr && arguments.bit != 0U)
        *context.alternative = static_cast<std::uint32_t>(1 + (arguments.bit.value() - 1) %
                                                                  (context.alternatives - 1));
    return {};
}

constexpr std::array choice_sites{site_form{
    .verb = "choose",
    .place = site_place::choice,
    .keyword = "as",
    .argument = fault_word::bit,
    .required = true,
    .own = nullptr,
    .about = "the actor gets alternative N in place of 0; after its last one, N counts on from 1",
    .offered = other_alternatives,
    .fits = [](const fault_arguments& arguments,
               const passing& context) { return arguments.bit < context.alternatives; },
    .act = take_alternative,
    .weaker = nothing_weaker}};

}  // namespace

constinit const fault_row choice_row{
    .plural = "choices",
    .usual = false,
    .makes_faulty = false,
    .needs_program = false,
    .scope = {},
    .sizes = {},
    .windows = {},
    .sites = choice_sites,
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
