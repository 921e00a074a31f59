#include <partita/faults/kind.hpp>

#include "loopback.hpp"

namespace partita {
namespace {

void add_loopback_split(const fault_arguments& arguments, loopback_effect& effect) {
    effect.split = arguments.bit.value_or(0);
}

disposition split_on_loopback(const fault_arguments& arguments, const passing& context,
                              nemesis& injector) {
    if (context.loopback != nullptr && context.loopback->is_token && arguments.bit.value_or(0) == 0)
        return disposition::pass();
    return act_on_loopback<fault_kind::loopback_split, add_loopback_split>(arguments, context,
                                                                           injector);
}

constexpr std::array loopback_split_sites{
    site_form{.verb = "split",
              .place = site_place::loopback,
              .keyword = "after",
              .argument = fault_word::bit,
              .required = false,
              .own = nullptr,
              .about = "its first N bytes, or half of more than 8, can be read before the rest",
              .offered = offered_by_size<fault_kind::loopback_split>,
              .fits = fits_loopback,
              .act = split_on_loopback,
              .weaker = nothing_weaker}};

std::vector<search_gap> loopback_split_gaps(const fault_plan& plan) {
    std::vector<search_gap> gaps = loopback_gaps(plan);
    gaps.push_back({gap_subject::argument, "splits at other offsets of a write", "split"});
    return gaps;
}

constexpr fault_effect loopback_split_effect{
    .key = "loopback_splits", .singular = "split on loopback", .plural = "splits on loopback"};

constexpr std::array loopback_split_sentences{
    fault_sentence{"loopback_split", "a write within ", " arrives in two parts"}};

}  // namespace

constinit const fault_row loopback_split_row{
    .plural = "splits on loopback",
    .usual = false,
    .makes_faulty = false,
    .needs_program = true,
    .scope = {},
    .sizes = {},
    .windows = {},
    .sites = loopback_split_sites,
    .gaps = loopback_split_gaps,
    .draw = [](const fault_draw&) -> std::optional<fault_step> { return std::nullopt; },
    .impact = node_impact::none,
    .loses_messages = false,
    .may_be_permanent = false,
    .needs_bound = true,
    .milder = nullptr,
    .includes = {},
    .effect = &loopback_split_effect,
    .sentences = loopback_split_sentences,
    .in_programs = {.use = program_use::usual,
                    .is_hidden_by_tcp = false,
                    .placement = nullptr,
                    .has_other_forms = in_no_plan,
                    .within_machine = fault_kind::segmentation}};

}  // namespace partita
