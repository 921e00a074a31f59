#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include <partita/trials/run.hpp>
#include <partita/workers/isolation.hpp>

/// What the nodes have in storage at each event. A trace does not contain this.
namespace partita::engine {

/// A key or file has a new value. All texts are legible().
struct stored_value {
    std::size_t event = 0;  ///< the first event with this value
    std::string node;
    std::string key;                   ///< for a file, `file NAME`
    std::optional<std::string> value;  ///< clipped; for a file, its size; nullopt: removed
    bool by_crash = false;             ///< differs after a restart
};
PARTITA_MESSAGE(stored_value, event, node, key, value, by_crash)

using storage_log = std::vector<stored_value>;

/// Runs the trial again in a worker. Returns nullopt if that run differs from `original`, or if
/// there are more than 2,000 changes or too much data to compare after each event.
[[nodiscard]] std::optional<storage_log> storage_log_of(const application&, const schedule&,
                                                        const outcome& original,
                                                        const isolation_options&);

}  // namespace partita::engine
