#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <partita/faults/fault_row.hpp>
#include <partita/faults/plan.hpp>
#include <partita/trials/application.hpp>

/// The seam between general code and the two kinds of system under test: actors and programs.
/// General code calls these parts and never asks which kind it has. The parts for actors are in
/// models/trials/src/actor_system.cpp, and those for programs in models/trials/src/programs. Shapes
/// and reductions, which belong to the engine, are selected in the same way.
namespace partita::detail {

class trial_attachment;
class trial_judge;
struct trial_parts;

/// Which faults a system can have, and where.
class fault_rules {
   public:
    /// Returns an error of one line unless faults of this kind apply.
    [[nodiscard]] virtual result<void> check_kind(const application&, fault_kind) const = 0;
    /// Returns an error of one line if a schedule must not have this action at this site.
    [[nodiscard]] virtual result<void> check_site(const application&, const settings&,
                                                  const site_action&, const site_label&) const = 0;
    /// Explains why a fault step cannot name this word as its node. Nothing: the general message
    /// serves.
    [[nodiscard]] virtual std::optional<error> target_error(const application&, const settings&,
                                                            const std::string& word) const = 0;
    /// Whether a random search should draw the action at this site, which has the right form.
    /// `nodes` are those that can fail.
    [[nodiscard]] virtual bool is_worth_drawing(const site_action&, const site_parts&,
                                                std::span<const node_id> nodes) const = 0;
    /// The plan of a random search if neither the user nor the application names kinds.
    [[nodiscard]] virtual fault_plan usual_plan(const application&) const = 0;
    /// The same for an exhaustive search.
    [[nodiscard]] virtual fault_plan exhaustive_plan() const = 0;

   protected:
    ~fault_rules() = default;
};

/// How much repetition the cost of a trial allows.
struct system_budgets {
    /// The real time of a random search without a limit of its own. With this, a budget of the user
    /// also lifts the usual limit on trials. Nothing: only that limit applies.
    std::optional<duration> search_time;
    /// Runs with another heap layout that check_determinism() compares with the first.
    std::uint64_t determinism_reruns = 0;
    /// Whether a result is confirmed by one more run with the same trace hash, and
    /// check_determinism() runs only after a difference.
    bool confirms_by_hash = false;
    /// How many trials of a search are repeated in a newly started process.
    std::size_t twin_samples_max = 0;
    /// Trials that look for the message types of a workload, to reject a misspelt one.
    std::size_t type_probes_max = 0;
    /// Whether related trials run in one worker, which keeps what they have in common. Otherwise
    /// each has its own, because it may damage the memory of its process.
    bool shares_worker = false;
    /// Whether a search draws long splits of the network on purpose. With many trials, chance does.
    bool draws_splits = false;
    /// Whether a trial reads real files, so that one more run must find out which.
    bool records_inputs = false;
};

/// What reports print about a system.
struct system_wording {
    /// The message types of every workload. Empty: only trials show them.
    std::span<const std::string_view> message_types;
    /// Error messages cut a list of message types at this length.
    std::size_t listed_bytes_max = SIZE_MAX;
    /// Whether the progress of a search counts operations and faults in addition to trials.
    bool shows_effort = false;
    /// Whether explanations pass over minor events and over notes without a text.
    bool hides_details = false;
    /// Whether a fault in an explanation says what happens to the program of the node.
    bool describes_processes = false;
    /// Whether its nodes are processes that `partita debug` can show.
    bool is_debugged_remotely = false;
};

struct system_kind {
    /// Adds to a trial what only this kind of system needs. May return null.
    std::unique_ptr<trial_attachment> (*attach)(const trial_parts&) = nullptr;
    const trial_judge* judge = nullptr;
    const fault_rules* faults = nullptr;
    system_budgets budgets;
    system_wording wording;
};

[[nodiscard]] system_kind actor_system();

/// The parts for an application, as its last members select them. One system can have parts of both
/// kinds: the nodes of Maelstrom are programs, but their messages and faults are those of actors.
[[nodiscard]] system_kind system_of(const application&);

}  // namespace partita::detail
