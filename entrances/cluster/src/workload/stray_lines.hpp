#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <partita/runtime/context.hpp>
#include <partita/schedules/trial.hpp>
#include <partita/sim/trace.hpp>

/// Lines that an adapter prints although it has no open request.
namespace partita::detail {

class stray_lines {
   public:
    /// Notes the first as an unexpected_result. An adapter that prints without end would never let
    /// the trial get to that note, so this throws bound_reached after many more.
    void add(context&, const std::string& adapter, std::string_view line);

   private:
    std::uint64_t count_ = 0;
};

/// If that bound has ended a trial without faults, returns the first line as bad output.
[[nodiscard]] std::optional<violation> mistake_behind_flood(const trace&, const violation&);

}  // namespace partita::detail
