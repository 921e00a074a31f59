#pragma once

#include <cstddef>
#include <cstdint>

#include <partita/faults/kind_type.hpp>

/// The table of faults. A new kind is a row here, and a file faults/src/kinds/NAME.cpp that
/// defines `const fault_row NAME_row` (fault_row.hpp); the text form, plans, searches,
/// shrinking, certificates, real nodes and the documentation are derived from these two.
// clang-format off
#define PARTITA_FAULTS(row) \
    row(omission) \
    row(delay) \
    row(reordering) \
    row(duplication) \
    row(corruption) \
    row(order) \
    row(partition) \
    row(crash) \
    row(pause) \
    row(custom) \
    row(clock) \
    row(late_copy) \
    row(heal) \
    row(writeback) \
    row(disk) \
    row(disk_corruption) \
    row(overlay_change) \
    row(kill) \
    row(stop) \
    row(freeze) \
    row(reset) \
    row(segmentation) \
    row(local_order) \
    row(stall) \
    row(kill_child) \
    row(freeze_child) \
    row(loopback_delay) \
    row(loopback_split) \
    row(loopback_reset) \
    row(recreate) \
    row(reboot) \
    row(error_reply) \
    row(hang) \
    row(choice) \
    row(backlog)
// clang-format on

namespace partita {

/// The kinds of fault, as a fault plan and `--kinds` name them.
enum class fault_kind : std::uint8_t {
#define PARTITA_ENUMERATOR(name) name,
    PARTITA_FAULTS(PARTITA_ENUMERATOR)
#undef PARTITA_ENUMERATOR
};
#define PARTITA_ONE_MORE(name) +1  // NOLINT(bugprone-macro-parentheses): a term of a sum
inline constexpr std::size_t fault_kinds = 0 PARTITA_FAULTS(PARTITA_ONE_MORE);
#undef PARTITA_ONE_MORE
static_assert(fault_kinds <= fault_kinds_max);

struct fault_row;
#define PARTITA_DECLARE_ROW(name) extern const fault_row name##_row;
PARTITA_FAULTS(PARTITA_DECLARE_ROW)
#undef PARTITA_DECLARE_ROW

}  // namespace partita
