#include <partita/runtime/trace_event.hpp>

#include <array>

namespace partita {

std::string_view to_text(event_kind kind) {
    constexpr std::array<std::string_view, 23> names{
        "send",    "local", "deliver", "fire",    "drop",   "delay",  "duplicate", "rewrite",
        "spawn",   "exit",  "crash",   "restart", "pause",  "resume", "note",      "invoke",
        "respond", "fault", "failure", "bound",   "arrive", "disk",   "disk fault"};
    return names.at(static_cast<std::size_t>(kind));
}

}  // namespace partita
