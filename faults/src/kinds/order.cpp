#include <partita/faults/fault_row.hpp>

#include "waits.hpp"

namespace partita {
namespace {

constexpr std::array order_sites =
    waits_of("hold", "holds the message and later ones in its lane until the event");

}  // namespace

constinit const fault_row order_row{
    .plural = "orders of messages",
    .usual = true,
    .makes_faulty = false,
    .needs_program = false,
    .scope = {},
    .sizes = {},
    .windows = {},
    .sites = order_sites,
    .draw = [](const fault_draw&) -> std::optional<fault_step> { return std::nullopt; }};

}  // namespace partita
