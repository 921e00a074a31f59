#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include <partita/schedules/shrink.hpp>
#include <partita/trials/application.hpp>

/// Tells the failures of one bug from those of another.
namespace partita {

/// A digest of the first words of a text, apart from those with a digit, which are values or names.
[[nodiscard]] std::uint32_t wording_of(std::string_view text);

/// What the counterexamples of one bug usually share.
struct failure_cause {
    std::string symptom;  ///< the property and the kind
    /// The kinds of fault, each with its target: `kill etcd`. Replicas count as one target.
    std::set<std::string> faults;
    std::optional<failure_identity> identity{};  ///< see violation::identity

    auto operator<=>(const failure_cause&) const = default;
};

[[nodiscard]] failure_cause cause_of(const application&, const failing_schedule&);

/// Whether a failure has the symptom of a known one and all its faults, or harsher forms of them.
[[nodiscard]] bool is_explained_by(const failure_cause& failure, const failure_cause& earlier);

/// For shrink_options::keeps_cause. Both must have one symptom. A candidate that has lost a kind of
/// fault or a target must also name one of the same values, such as the same lost element.
[[nodiscard]] bool keeps_cause(const application&, const failing_schedule& smallest,
                               const failing_schedule& candidate);

}  // namespace partita
