#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>

#include <partita/processes/assertions.hpp>
#include <partita/runtime/context.hpp>
#include <partita/runtime/trial_resources.hpp>

namespace partita::detail {

/// Turns the lines that the programs of one machine report into notes. A line that says nothing new
/// has none, so that an assertion in a loop does not fill the trace.
class program_reports {
   public:
    /// `resources` may be null.
    void add(context&, std::string_view line, const trial_resources* resources);

   private:
    /// The name, whether it was evaluated, and its condition.
    std::set<std::tuple<std::string, assertion_kind, bool, bool>> assertions_;
    std::map<std::string, std::int64_t> best_scores_;
    bool has_invalid_line_ = false;
};

}  // namespace partita::detail
