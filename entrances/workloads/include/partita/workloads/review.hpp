#pragma once

#include <optional>
#include <string>
#include <vector>

#include <partita/workloads/call.hpp>
#include <partita/workloads/table.hpp>

/// A history in which a function never works, or in which no read shows anything, is legal in many
/// models. The calls of a trial show whether its check has tested the store.
namespace partita::workloads {

struct ended_call {
    call request;
    response_kind outcome = response_kind::ok;
    history_value value{};  ///< see result_of(); it has the form of the operation
    flag_wording wording = flag_wording::exact;
    bool was_alone = true;  ///< no other call was open at the same time
    std::string error{};    ///< unless the outcome is ok

    /// It is ok, and no refusal.
    [[nodiscard]] bool has_succeeded() const;
};

struct objection {
    std::string text;
    /// Empty if it is no violation: then the check proves nothing, unless a fault is the cause.
    std::string violation_kind{};
};

/// `calls` are in the order of their ends, and include the first read and the final calls.
/// `has_other_clients`: programs of the user may change the data too.
[[nodiscard]] std::optional<objection> review(const workload&, const std::vector<ended_call>& calls,
                                              bool has_other_clients);

}  // namespace partita::workloads
