#pragma once

#include <partita/runtime/disk_operation.hpp>

namespace partita {

/// A write that is only shown to the lasting faults, to learn whether the disk is full. It is
/// neither a site nor an event. Ordinals of real operations begin at 1.
[[nodiscard]] inline disk_operation space_probe() {
    return {.verb = disk_verb::write, .file = ".", .ordinal = 0, .awaited = false};
}

[[nodiscard]] inline bool is_space_probe(const disk_operation& operation) {
    return operation.ordinal == 0;
}

}  // namespace partita
