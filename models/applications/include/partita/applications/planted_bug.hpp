#pragma once

#include <string_view>

namespace partita {

/// A deliberate bug of one or two lines in a stock application, which a search must find.
struct planted_bug {
    std::string_view id;          ///< catalogue id such as `R2`; applications may share one
    std::string_view name;        ///< `vote-in-memory`, the value of the parameter `bug`
    std::string_view about;       ///< one-line description
    std::string_view provenance;  ///< the paper and section, or the project that had it
    /// The smallest known schedule that triggers the bug, as text. Its first line also gives the
    /// parameters for the search: `app raft nodes=3 bug=vote-in-memory`.
    std::string_view schedule;
};

}  // namespace partita
