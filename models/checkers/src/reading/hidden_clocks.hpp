#pragma once

#include <map>
#include <optional>
#include <string>

#include "record_times.hpp"

namespace partita::detail {

/// Recognises a time by its values, under any name: a number in every event that never descends
/// within a process, and that is neither an operation's id nor a count of events.
class hidden_clocks {
   public:
    /// Call for each event that has no time, after its known entries have been taken.
    void add(const history_record&, const record_times&, const history_value& process,
             bool is_invocation);
    /// Throws history_error if such a number contradicts the order of the lines.
    void finish() const;

   private:
    struct candidate {
        long double latest = 0;
        std::map<history_value, long double> latest_by_process;
        bool advances = false;  ///< during some operation, and not by 1
        std::size_t descent_line = 0;
    };
    std::optional<std::map<std::string, candidate>> candidates_;  // from the first event
};

}  // namespace partita::detail
