#include "stray_lines.hpp"

#include <algorithm>

#include <partita/runtime/node.hpp>
#include <partita/trials/violation_kinds.hpp>

#include "cluster_workload.hpp"
#include "operation_texts.hpp"

namespace partita::detail {

void stray_lines::add(context& self, const std::string& adapter, std::string_view line) {
    constexpr std::uint64_t lines_max = 1'000;
    if (++count_ == 1) self.note(unexpected_result{unrequested_line(adapter, line)});
    if (count_ == lines_max) throw bound_reached{"output limit: an adapter prints without end"};
}

std::optional<violation> mistake_behind_flood(const trace& log, const violation& failure) {
    if (!is_at_bound(failure)) return std::nullopt;
    const auto notes = log.notes<unexpected_result>();
    if (notes.empty() ||
        std::ranges::count(log.events(), event_kind::fault, &traced_event::kind) != 0)
        return std::nullopt;
    return violation{std::string(output_property), "unusable history",
                     notes.front().value.description};
}

}  // namespace partita::detail
