#pragma once

#include <partita/faults/nemesis.hpp>

namespace partita {

/// Injects a fault_step or read_fault, and records any error in the trace.
template <typename Fault>
void inject_or_note(nemesis& injector, const Fault& fault) {
    if (const auto status = injector.inject(fault); !status) injector.note(status.error().message);
}

}  // namespace partita
