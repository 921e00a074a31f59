#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <partita/text/program_failure.hpp>
#include <partita/trials/history.hpp>

namespace partita {

class settings;
class trace;

/// The input of a property, once a trial has settled.
struct evidence {
    const partita::settings& settings;
    const partita::history& history;
    const partita::trace& trace;
    const std::vector<node_id>& nodes;    ///< all, in order
    const std::vector<node_id>& crashed;  ///< that crashed at least once, each once
    const std::vector<node_id>& down;     ///< crashed and not restarted
    bool quiescent = true;                ///< no event was pending
    bool is_disturbed = false;            ///< the schedule has a fault
};

/// What a failure refers to, as data for explanations.
struct citation {
    /// Operations of the history, the illegal one first: their indices, or if `by_line` their
    /// client_operation::line.
    std::vector<std::uint64_t> operations{};
    /// Pairs of those, of which the first must precede the second.
    std::vector<std::pair<std::uint64_t, std::uint64_t>> edges{};
    bool by_line = false;
    std::uint64_t event = 0;  ///< of the trace, which shows the failure; 0: no single one does
    std::string words{};      ///< what the user's own code has said about it
    /// The operation::invoked_position of a command that the failure is about, if `operations` is
    /// empty because the history alone does not show it; 0: none.
    std::uint64_t subject = 0;
};

/// A property failure: a short fixed phrase that equal failures share, and the details.
struct finding {
    std::string kind;
    std::string explanation;
    /// The operation::responded_position at which the failure became certain, or UINT64_MAX if only
    /// the end of the trial decided it.
    std::uint64_t decided = UINT64_MAX;
    partita::citation citation{};
    /// The name of the property, if one check stands for many; see application::named_property.
    std::string property{};
    std::optional<program_failure> failure{};  ///< gives the violation its identity
};

/// A condition that must hold in every trial.
struct property {
    enum class sort : std::uint8_t {
        safety,
        eventual,   ///< see application_builder::eventually
        responses,  ///< see application_builder::commands_respond
    };

    std::string name;
    std::string about;
    std::function<std::optional<finding>(const evidence&)> check;
    /// Whether it is checked at the end of a trial with these settings; null: always. Ignored if a
    /// check step or the user names the property.
    std::function<bool(const settings&)> usual{};
    /// Names the parts of the check that a user can remove one by one, such as the lines of a file.
    /// A counterexample that has lost one is stale, not fixed. Null: it has none.
    std::function<std::vector<std::string>(const settings&)> parts{};
    sort kind = sort::safety;
};

/// A coverage goal: a condition expected in at least one trial of a search.
struct occurrence {
    std::string name;
    std::string about;
    /// Whether it happened in this trial. Null: whether an actor noted reached{name}.
    std::function<bool(const evidence&)> check{};
};

}  // namespace partita
