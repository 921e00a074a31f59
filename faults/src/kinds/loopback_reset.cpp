#include <partita/faults/kind.hpp>

#include "loopback.hpp"

namespace partita {
namespace {

void add_loopback_reset(const fault_arguments&, loopback_effect& effect) { effect.resets = true; }

constexpr std::array loopback_reset_sites{site_form{
    .verb = "reset",
    .place = site_place::loopback,
    .keyword = {},
    .argument = fault_word::none,
    .required = false,
    .own = nullptr,
    .about = "both ends of a connection within the machine see a reset in place of the write",
    .offered = offered_by_size<fault_kind::loopback_reset>,
    .fits = fits_loopback,
    .act = act_on_loopback<fault_kind::loopback_reset, add_loopback_reset>,
    .weaker = nothing_weaker}};

constexpr fault_effect loopback_reset_effect{
    .key = "loopback_resets", .singular = "reset on loopback", .plural = "resets on loopback"};

constexpr std::array loopback_reset_sentences{
    fault_sentence{"loopback_reset", "a connection within ", " is reset"}};

}  // namespace

constinit const fault_row loopback_reset_row{
    .plural = "resets on loopback",
    .usual = false,
    .makes_faulty = false,
    .needs_program = true,
    .scope = {},
    .sizes = {},
    .windows = {},
    .sites = loopback_reset_sites,
    .gaps = loopback_gaps,
    .draw = [](const fault_draw&) -> std::optional<fault_step> { return std::nullopt; },
    .impact = node_impact::none,
    .loses_messages = false,
    .may_be_permanent = false,
    .needs_bound = true,
    .milder = nullptr,
    .includes = {},
    .effect = &loopback_reset_effect,
    .sentences = loopback_reset_sentences,
    .in_programs = {.use = program_use::on_request,
                    .is_hidden_by_tcp = false,
                    .placement = nullptr,
                    .has_other_forms = in_no_plan,
                    .within_machine = fault_kind::reset}};

}  // namespace partita
