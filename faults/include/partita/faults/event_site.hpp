#pragma once

#include <cstdint>
#include <string_view>

#include <partita/runtime/envelope.hpp>
#include <partita/runtime/trace_event.hpp>

namespace partita {

/// Where a fault can be placed next to one kind of trace event.
struct event_site {
    /// The word after `NODE at` in labels. Empty: the event is part of another, whose sites apply.
    std::string_view verb;
    /// Whether it runs code of the node, so that `after EVENT` and `until EVENT` can name it.
    bool is_step;
    /// Whether its effect survives if its node crashes immediately afterwards.
    bool is_observable;
};

#pragma GCC diagnostic push
#pragma GCC diagnostic error "-Wswitch"
/// Labels are built and checked by this table. A kind of event without a row does not compile.
[[nodiscard]] constexpr event_site site_of(event_kind kind) {
    switch (kind) {
        case event_kind::send:
            return {"send", false, true};
        case event_kind::deliver:
            return {"receive", true, false};
        case event_kind::local:
            return {"local", true, false};
        case event_kind::fire:
            return {"timer", true, false};
        case event_kind::arrive:
            return {"peer", true, false};
        case event_kind::invoke:
            return {"command", true, true};
        case event_kind::restart:
            return {"restart", true, true};
        case event_kind::spawn:
        case event_kind::exit:
            return {{}, false, false};
        case event_kind::disk:  // its verb is that of the operation
        case event_kind::note:
        case event_kind::respond:
        case event_kind::failure:
        case event_kind::bound:
        // Faults and their effects.
        case event_kind::fault:
        case event_kind::drop:
        case event_kind::delay:
        case event_kind::duplicate:
        case event_kind::rewrite:
        case event_kind::crash:
        case event_kind::pause:
        case event_kind::resume:
        case event_kind::disk_fault:
            return {{}, false, true};
    }
    return {};
}
#pragma GCC diagnostic pop

/// The parts of the label of an event: `n1 -> n2 commit #1`, `n2 at timer retry #2`.
struct event_label {
    event_kind kind = event_kind::deliver;
    node_id node;     ///< where it happens
    node_id other{};  ///< the source of a message, or the peer that came up or went down
    partita::channel channel{};
    const message_type* type = nullptr;
    std::uint64_t ordinal = 0;
    bool is_copy = false;
    std::uint64_t copy_number = 1;  ///< `copy 2 of`: no two sites of a trial have the same label
};

}  // namespace partita
