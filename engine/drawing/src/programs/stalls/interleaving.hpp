#pragma once

#include <cstdint>
#include <optional>

#include <engine/editing/place_table.hpp>

/// Call these functions within rc::gen::exec.
namespace partita::detail {

/// The members of stall_odds that say how long its stalls are.
struct stall_pace {
    bool is_eager = false;
    duration unit{0};
};
[[nodiscard]] stall_pace draw_pace(bool is_eager);

/// What the plan and the search allow in one trial.
struct stall_limits {
    duration delay_max{0};
    std::uint32_t stalls_max = 0;
    std::optional<duration> length{};  ///< of each stall, if the plan names it
};

/// The odds of a trial that decides as it runs which thread is next. The table only says where such
/// a trial should look, and how much that costs.
[[nodiscard]] stall_odds draw_interleaving(const place_table&, stall_pace, const stall_limits&);

}  // namespace partita::detail
