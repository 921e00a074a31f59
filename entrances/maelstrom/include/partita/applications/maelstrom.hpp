#pragma once

#include <partita/schedules/trial.hpp>
#include <partita/trials/application.hpp>

/// Programs that speak the protocol of Maelstrom (github.com/jepsen-io/maelstrom) as nodes.
namespace partita::maelstrom {

inline constexpr std::string_view name_prefix = "maelstrom-";

/// One application per workload: `maelstrom-echo`, `maelstrom-lin-kv`, ...
[[nodiscard]] std::vector<application> applications();

/// Encodes words for the parameters `bin` and `args`.
[[nodiscard]] std::string word_list(const std::vector<std::string>& words);

struct latency_summary {
    std::uint64_t median_ms = 0;
    std::uint64_t max_ms = 0;
};
PARTITA_MESSAGE(latency_summary, median_ms, max_ms)

/// The statistics of one trial, as Maelstrom defines them.
struct statistics {
    std::uint64_t load_ms = 0;     ///< from the first request of the parameter `load` to its last
    std::uint64_t operations = 0;  ///< including the final reads
    std::uint64_t messages = 0;    ///< that nodes and services sent to each other
    /// Of the operations that succeeded.
    std::optional<latency_summary> request_latency;
    /// For sets: from the acknowledgement of a value to the last read that lacks it.
    std::optional<latency_summary> stable_latency;
};
PARTITA_MESSAGE(statistics, load_ms, operations, messages, request_latency, stable_latency)

/// The violation::kind of a trial that is inconclusive because the nodes send too much.
inline constexpr std::string_view storm_kind = "message storm";

struct observation {
    partita::verdict verdict = verdict::holds;
    std::optional<partita::violation> violation;
    bool addresses_n0 = false;  ///< a program sent a message to n0, which does not exist
    maelstrom::statistics statistics;
};

/// Runs one trial in this process. Requires: the application is one of applications().
[[nodiscard]] observation observe(const application&, const schedule&);

}  // namespace partita::maelstrom
