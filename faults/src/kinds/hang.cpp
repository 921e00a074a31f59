#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>

#include "programs.hpp"

namespace partita {
namespace {

constexpr std::array hang_sites{site_form{
    .verb = "hang",
    .place = site_place::received_packet,
    .keyword = {},
    .argument = fault_word::none,
    .required = false,
    .own = nullptr,
    .about = "the program handles the call, but no reply arrives; the end of the faults resets it",
    .offered = offered_by_size<fault_kind::hang>,
    .fits = fits_call<proxy_fault::hang>,
    .act =
        [](const fault_arguments& arguments, const passing& context, nemesis& injector) {
            // A schedule may name any packet.
            if (!fits_call<proxy_fault::hang>(arguments, context)) return disposition::pass();
            injector.note_at("hang", context.here);
            injector.programs().count(fault_kind::hang);
            injector.programs()
                .calls_of(context.here)
                ->fail_call({proxy_fault::hang}, context.message);
            return disposition::pass();
        },
    .weaker = nothing_weaker}};

constexpr fault_effect hang_effect{
    .key = "hangs", .singular = "call without a reply", .plural = "calls without a reply"};

constexpr std::array hang_sentences{
    fault_sentence{"hang", "", " handles the call, but its reply never arrives"}};

placed_fault place_hang(const placement_draw& draw) { return draw.at_site("hang"); }

constexpr fault_placement hang_placement{.name = "hang",
                                         .suits = suits_http_call,
                                         .nodes_min = 2,
                                         .hits_several_nodes = false,
                                         .interrupts_recovery = false,
                                         .generator = gen::fault_by<place_hang>};

}  // namespace

constinit const fault_row hang_row{
    .plural = "calls without a reply",
    .usual = false,
    .makes_faulty = false,
    .needs_program = true,
    .scope = {},
    .sizes = {},
    .windows = {},
    .sites = hang_sites,
    .gaps = no_gaps,
    .draw = [](const fault_draw&) -> std::optional<fault_step> { return std::nullopt; },
    .impact = node_impact::none,
    .loses_messages = false,
    .may_be_permanent = false,
    .needs_bound = true,
    .milder = nullptr,
    .includes = {},
    .effect = &hang_effect,
    .sentences = hang_sentences,
    .in_programs = {.use = program_use::usual,
                    .is_hidden_by_tcp = false,
                    .placement = &hang_placement,
                    .has_other_forms = in_no_plan,
                    .need = program_need::tests},
};

}  // namespace partita
