#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <partita/runtime/ids.hpp>

namespace partita::detail {

/// Rate-limits the log so that untrusted peers cannot flood it. For each prefix (up to the first
/// colon), 100 lines pass, then one per second with a count of suppressed lines. Escapes
/// unprintable characters.
class log_gate {
   public:
    static constexpr unsigned burst_lines = 100;  ///< the count restarts after an idle minute

    /// Returns the text to log, or nullopt if the line is suppressed.
    [[nodiscard]] std::optional<std::string> pass(std::string_view line, time_point now);

   private:
    struct prefix_state {
        unsigned passed = 0;
        std::uint64_t suppressed = 0;
        time_point last_passed;
        time_point last_offered;
    };
    std::map<std::string, prefix_state, std::less<>> prefixes_;
};

}  // namespace partita::detail
