#include <partita/faults/kind.hpp>

#include "loopback.hpp"

namespace partita {
namespace {

void add_loopback_delay(const fault_arguments& arguments, loopback_effect& effect) {
    effect.delay += arguments.time;
}

constexpr std::array loopback_delay_sites{site_form{
    .verb = "delay",
    .place = site_place::loopback,
    .keyword = "by",
    .argument = fault_word::time,
    .required = true,
    .own = nullptr,
    .about =
        "a write to a socket of the same machine arrives late, and so does all that follows it",
    .offered = offered_by_size<fault_kind::loopback_delay>,
    .fits = fits_loopback,
    .act = act_on_loopback<fault_kind::loopback_delay, add_loopback_delay>,
    .weaker = nothing_weaker}};

constexpr std::array loopback_delay_sizes{duration(std::chrono::milliseconds(5))};

constexpr fault_effect loopback_delay_effect{
    .key = "loopback_delays", .singular = "delay on loopback", .plural = "delays on loopback"};

constexpr std::array loopback_delay_sentences{
    fault_sentence{"loopback_delay", "a write within ", " is delayed"}};

}  // namespace

constinit const fault_row loopback_delay_row{
    .plural = "delays on loopback",
    .usual = false,
    .makes_faulty = false,
    .needs_program = true,
    .scope = {},
    .sizes = loopback_delay_sizes,
    .windows = {},
    .sites = loopback_delay_sites,
    .gaps = loopback_gaps,
    .draw = [](const fault_draw&) -> std::optional<fault_step> { return std::nullopt; },
    .impact = node_impact::none,
    .loses_messages = false,
    .may_be_permanent = false,
    .needs_bound = true,
    .milder = nullptr,
    .includes = {},
    .effect = &loopback_delay_effect,
    .sentences = loopback_delay_sentences,
    .in_programs = {.use = program_use::usual,
                    .is_hidden_by_tcp = false,
                    .placement = nullptr,
                    .has_other_forms = in_no_plan,
                    .within_machine = fault_kind::delay}};

}  // namespace partita
