#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <partita/schedules/search.hpp>

namespace partita {

/// A condition of an annotation: at least `count` messages of a type were received.
struct received_count {
    std::string type;
    std::uint32_t count = 1;
};

/// A hand-written precondition for sending a message type: `commit` after three `prepared`. The
/// class of an omission set is the set of annotations that it leaves true. Annotations without
/// conditions are ignored.
struct type_annotation {
    std::string type;
    std::vector<received_count> received;
};

/// A result of static analysis: receiving `received` may cause messages of the types `sent`. A type
/// that appears in no `sent` can always be sent.
struct type_causality {
    std::string received;
    std::vector<std::string> sent;
};

/// The description of a protocol that guides the search.
struct worklist_protocol {
    std::vector<type_annotation> annotations;
    std::vector<type_causality> causality;  ///< the order matters only to original_causality
    /// Background types such as heartbeats. Omitted only while their sender is faulty.
    std::vector<std::string> background{};
};

struct worklist_options {
    /// Check causes as Filibuster did: each entry of the causality relation overwrites the previous
    /// result, so only the last entry is enforced.
    bool original_causality = false;
    /// Run one omission set per class. If false, run all that are causally possible.
    bool pruning = true;
    bool stop_at_first = false;
    std::uint64_t trials_max = UINT64_MAX;
    /// The maximum number of omission sets considered, run or not, out of 2^(messages).
    std::uint64_t sets_max = std::uint64_t{1} << 32;
};

/// Filibuster's search (Meiklejohn; lasp-lang/partisan, test/filibuster_SUITE.erl, 2019), for
/// comparison with the numbers its repository records.
///
/// A trace is the messages of a trial in send order, including omitted ones, as given by its sites.
/// The worklist starts with the undisturbed trace. For that trace, every set of foreground messages
/// is considered, in binary order with the last message as the least significant bit. A set is
/// `pruned` if a remaining type has no remaining cause, or if its class was run for this trace.
/// Otherwise it is run, also omitting its senders' background messages between their first and last
/// omission (or to the end if they send nothing else). A trial that sends or receives new
/// foreground types joins the worklist, unless a queued trace has the same new types. For each
/// later trace, two sets are considered: the omissions that produced it, and those plus all its new
/// messages.
///
/// In the certificate `schedules` are the sets considered, `trials` = `passed` + `failed` +
/// `inconclusive` those run, `failing` and the counts by decisions are about trials; `minimal` is
/// minimal among the trials that failed. The search is not exhaustive: `complete` says only that no
/// bound cut it short.
[[nodiscard]] certificate exhaust_worklist(runner&, const schedule& base, const worklist_protocol&,
                                           const worklist_options& = {},
                                           const progress_function& = {},
                                           const failing_function& = {});

}  // namespace partita
