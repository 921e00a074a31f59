#include <partita/faults/fault_row.hpp>
#include <partita/faults/kind.hpp>
#include <partita/faults/nemesis.hpp>

namespace partita {
namespace {

constexpr window_form lift(std::string_view name, std::string_view summary,
                           void (*begin)(const fault_arguments&, nemesis&)) {
    return {.name = name,
            .ended_by = name,
            .words = {fault_word::none, fault_word::none, fault_word::none},
            .own = nullptr,
            .usual_time = {},
            .about = summary,
            .effect = on_nodes{begin, nullptr},
            .weaker = nothing_weaker};
}

constexpr std::array forms{
    lift("heal", "ends all partitions",
         [](const fault_arguments&, nemesis& injector) { injector.lift(fault_kind::partition); }),
    lift("resolve_all", "ends all faults, and restarts crashed nodes and ended programs",
         [](const fault_arguments&, nemesis& injector) { injector.resolve(false); }),
    lift("resolve_all_with_crash",
         "ends all faults; nodes that omitted messages or were cut off crash",
         [](const fault_arguments&, nemesis& injector) { injector.resolve(true); })};

}  // namespace

constinit const std::span<const window_form> lifting_forms{forms};

}  // namespace partita
