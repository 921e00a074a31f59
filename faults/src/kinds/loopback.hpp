#pragma once

#include <partita/faults/gaps.hpp>
#include <partita/runtime/thread_site_port.hpp>

#include "programs.hpp"

/// What the faults of connections within a machine share.
namespace partita {

[[nodiscard]] inline bool fits_loopback(const fault_arguments&, const passing& context) {
    return context.loopback != nullptr;
}

/// Notes the fault, and lets `change` add it to the effect of the site.
template <fault_kind kind, void (*change)(const fault_arguments&, loopback_effect&)>
disposition act_on_loopback(const fault_arguments& arguments, const passing& context,
                            nemesis& injector) {
    if (context.loopback == nullptr) return disposition::pass();
    injector.note_at(to_text(kind), context.here);
    injector.programs().count(kind);
    change(arguments, *context.loopback);
    return disposition::pass();
}

[[nodiscard]] inline std::vector<search_gap> loopback_gaps(const fault_plan&) {
    return {{gap_subject::no_schedule,
             "faults within a machine of UDP, Unix sockets, or the later writes of one request"}};
}

}  // namespace partita
