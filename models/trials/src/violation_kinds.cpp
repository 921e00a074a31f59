#include <partita/trials/violation_kinds.hpp>

#include <algorithm>
#include <array>
#include <utility>

#include <partita/trials/application.hpp>
#include <partita/trials/gap_rule.hpp>

namespace partita {
namespace {

constexpr std::string_view bounds_property = "bounds";
constexpr std::string_view any_kind;

struct violation_row {
    std::string_view property;
    std::string_view kind;
    violation_kind value;
};

/// The first row that matches counts.
constexpr std::array violation_table{
    violation_row{"schedule", "bad argument", violation_kind::bad_argument},
    violation_row{"schedule", any_kind, violation_kind::bad_schedule},
    violation_row{output_property, any_kind, violation_kind::bad_output},
    violation_row{bounds_property, no_success_kind, violation_kind::no_success},
    violation_row{bounds_property, any_kind, violation_kind::bound},
    violation_row{workload_property, untested_store_kind, violation_kind::untested_store},
    violation_row{workload_property, any_kind, violation_kind::idle_workload},
    violation_row{setup_property, any_kind, violation_kind::setup},
    violation_row{gaps_property, any_kind, violation_kind::gap},
    violation_row{"no failures", "hang", violation_kind::hang},
    violation_row{"no failures", any_kind, violation_kind::broken_process},
    violation_row{"no deadlock", "deadlock", violation_kind::deadlock},
    violation_row{"deadlocks", "deadlock", violation_kind::deadlock},
    violation_row{"deadlocks", goroutine_leak_kind, violation_kind::goroutine_leak},
    violation_row{"exits", "program failed", violation_kind::program_failed},
    violation_row{"exits", "client failed", violation_kind::client_failed},
    violation_row{"exits", "server exited", violation_kind::server_failed},
    violation_row{"recovers", any_kind, violation_kind::no_recovery},
    violation_row{"history", "unexpected result", violation_kind::unexpected_result}};

}  // namespace

violation_kind kind_of(const violation& problem) {
    const auto* const row = std::ranges::find_if(violation_table, [&](const violation_row& it) {
        return it.property == problem.property && (it.kind == any_kind || it.kind == problem.kind);
    });
    return row == violation_table.end() ? violation_kind::other : row->value;
}

bool is_at_bound(const violation& problem) {
    const violation_kind kind = kind_of(problem);
    return kind == violation_kind::bound || kind == violation_kind::no_success;
}

violation bound_violation(std::string kind, std::string explanation) {
    return {std::string(bounds_property), std::move(kind), std::move(explanation)};
}

}  // namespace partita
