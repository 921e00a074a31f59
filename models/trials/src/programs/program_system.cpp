// The parts of the seam for programs, and the choice between them and those for actors.

#include <partita/trials/system_kind.hpp>

#include <algorithm>
#include <chrono>

#include <partita/runtime/packet_types.hpp>
#include <partita/trials/programs.hpp>

#include "machine_fault_rules.hpp"
#include "program_attachment.hpp"
#include "trial_judge.hpp"

namespace partita::detail {
namespace {

/// A program can fail because of a limit of the simulation, and its clients can do nothing. The
/// application knows how to tell.
class program_judge final : public trial_judge {
   public:
    /// `has_machines`: see application::runs_programs.
    constexpr explicit program_judge(bool has_machines) : has_machines_(has_machines) {}

    trial_end at_bound(std::string_view bound, venue& place) const override {
        if (!has_machines_) return actor_system().judge->at_bound(bound, place);
        // A wait also fails because the trial has ended, which is the better explanation.
        if (std::optional<trial_end> end = place.end()) return std::move(*end);
        const std::string_view kind = bound.substr(0, bound.find(": "));  // the rest is a quotation
        return {verdict::inconclusive, {"bounds", std::string(kind), std::string(bound)}};
    }
    std::optional<violation> incomplete(const application& app,
                                        const std::function<evidence()>& collect) const override {
        if (!app.incomplete) return std::nullopt;
        const evidence facts = collect();
        return app.incomplete(facts, facts.is_disturbed);
    }
    std::optional<violation> excuse(const application& app, venue& place,
                                    const violation& failure) const override {
        return app.excuse ? app.excuse(place.trace(), failure) : std::nullopt;
    }
    std::optional<amendment> amend(const application& app, const trace& events,
                                   const settings& parameters) const override {
        return app.amend ? app.amend(events, parameters) : std::nullopt;
    }

   private:
    bool has_machines_;
};

constexpr program_judge judge_of_machines{true};
constexpr program_judge judge_of_programs{false};

// A trial takes about a second, so each repetition counts. Its twin repeats the first and the last.
constexpr system_budgets budgets_of_programs{.search_time = std::nullopt,
                                             .determinism_reruns = 1,
                                             .confirms_by_hash = true,
                                             .twin_samples_max = 2,
                                             .type_probes_max = 0,
                                             .shares_worker = true,
                                             .draws_splits = true,
                                             .records_inputs = true};

/// Whether the application sets a member that only the attachment or the judge of programs reads.
bool has_hooks_of_programs(const application& app) {
    return app.runs_programs || app.has_slow_trials || app.excuse || app.incomplete || app.amend ||
           app.operations_in || app.assertions_in || app.read_requests;
}

}  // namespace

system_kind system_of(const application& app) {
    constexpr std::chrono::minutes search_time_usual(3);
    constexpr std::size_t listed_bytes_max = 600;  // requests have long names
    system_kind system = actor_system();
    if (has_hooks_of_programs(app)) {
        system.attach = attach_programs;
        system.judge = app.runs_programs ? &judge_of_machines : &judge_of_programs;
    }
    if (app.has_slow_trials) {
        system.budgets = budgets_of_programs;
        system.wording.shows_effort = true;
        system.wording.hides_details = true;
        system.wording.is_debugged_remotely = true;
    }
    if (app.runs_programs) {
        system.faults = &machine_faults();
        system.budgets.search_time = search_time_usual;
        system.wording.message_types = packet_types;
        system.wording.listed_bytes_max = listed_bytes_max;
        system.wording.describes_processes = true;
    }
    return system;
}

}  // namespace partita::detail

namespace partita {

bool has_one_machine(const application& app) { return app.runs_programs && app.nodes_most == 1; }

bool has_own_clients(const application& app) {
    const auto is_operation = [](const command_definition& it) {
        return it.effect == command_effect::operation;
    };
    // A command that no search draws and no workload uses changes nothing.
    const auto needs_drawing = [&](const command_definition& it) {
        return is_operation(it) && it.arguments;
    };
    const auto runs_operation = [&](const step& it) {
        const auto* const request = std::get_if<command>(&it);
        const auto* const definition = request ? app.find_command(request->name) : nullptr;
        return definition != nullptr && is_operation(*definition);
    };
    return app.runs_programs && !app.script && std::ranges::none_of(app.commands, needs_drawing) &&
           std::ranges::none_of(app.workload, runs_operation);
}

}  // namespace partita
