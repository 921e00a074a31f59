#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include <partita/trials/property.hpp>

#include "journal.hpp"

/// The promises of the runtime, as functions of a journal. Each exemption is a rule of the manual.
namespace partita::traffic {

/// A time in which messages can vanish without a record: a crash, or broken connections.
struct outage {
    node_id crashed;  ///< null if only connections broke
    time_point from;
    time_point until;
};

/// What the audit must know in addition to the journal.
struct conditions {
    std::vector<node_id> nodes;
    time_point now;
    bool is_direct = false;           ///< no message has a relay
    bool has_room = false;            ///< no queue or cache is small enough to fill
    std::uint64_t backlog_bytes = 0;  ///< how far a fiber may be ahead of its reader
    bool is_disturbed = false;
    bool may_reorder = false;  ///< a fault can reorder or duplicate plain messages
    time_point first_fault = time_point::max();
    time_point last_fault;
    std::vector<outage> outages{};
    std::uint64_t lost_acknowledgements = 0;  ///< each makes its message look lost
};

/// The promises about one class of flows.
struct subject {
    std::string_view name;
    std::string_view promise;
    bool (*covers)(const flow&);
};
/// Each flow has exactly one subject.
[[nodiscard]] const std::vector<subject>& subjects();

/// Returns the first broken promise of that subject, or of any if it is null. A message that is
/// still under way counts as lost.
[[nodiscard]] std::optional<finding> audit(const journal&, const conditions&,
                                           const subject* = nullptr);

}  // namespace partita::traffic
