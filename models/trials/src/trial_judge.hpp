#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <partita/trials/application.hpp>
#include <partita/trials/venue.hpp>

namespace partita::detail {

/// The part of a verdict that no property decides; see system_kind::judge.
class trial_judge {
   public:
    /// The name of a parameter, and its new value.
    using amendment = std::pair<std::string, std::string>;

    /// The verdict of a trial that has thrown bound_reached with this text.
    [[nodiscard]] virtual trial_end at_bound(std::string_view bound, venue&) const = 0;
    /// For a trial whose properties hold: the reason why too little happened for that to count.
    [[nodiscard]] virtual std::optional<violation> incomplete(
        const application&, const std::function<evidence()>& collect) const = 0;
    /// For a trial that does not hold: the reason why that may not be the fault of the system.
    [[nodiscard]] virtual std::optional<violation> excuse(const application&, venue&,
                                                          const violation& failure) const = 0;
    /// For an inconclusive trial: the change with which it must run again.
    [[nodiscard]] virtual std::optional<amendment> amend(const application&, const trace&,
                                                         const settings&) const = 0;

   protected:
    ~trial_judge() = default;
};

}  // namespace partita::detail
