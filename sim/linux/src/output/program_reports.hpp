#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>

#include <partita/processes/assertions.hpp>
#include <partita/runtime/context.hpp>
#include <partita/runtime/trial_resources.hpp>

#include "../../protocol/machine_records.hpp"

namespace partita::detail {

/// Turns the lines that the programs of one machine report into notes. A line that says nothing new
/// has none, so that an assertion in a loop does not fill the trace.
class program_reports {
   public:
    /// Takes a record of the type program_message. `resources` may be null.
    void add(context&, const protocol::record&, const trial_resources* resources);

   private:
    void add_line(context&, std::string_view line, const protocol::program_message&,
                  const trial_resources* resources);

    std::string pieces_;  // of a long message
    /// The name, whether it was evaluated, its condition, and the job if it quotes a disk error: a
    /// failure that is excused must not hide another, or its own repetition after a restart.
    std::set<std::tuple<std::string, assertion_kind, bool, bool, std::optional<std::uint32_t>>>
        assertions_;
    std::map<std::string, std::int64_t> best_scores_;
    bool has_invalid_line_ = false;
};

}  // namespace partita::detail
