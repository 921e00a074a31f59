#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <partita/processes/call_log.hpp>
#include <partita/trials/live_trial.hpp>
#include <partita/trials/supervision.hpp>

#include "cluster_control.hpp"
#include "tests_actor.hpp"

/// The part of a trial that existing tests add. They run once under the faults, and again after the
/// servers have recovered; see docs/programs/calls.md.
namespace partita::detail {

/// A note: a violation of calls_property. Its identity is attached.
struct call_violation {
    std::string kind;
    std::string explanation;
};
PARTITA_MESSAGE(call_violation, kind, explanation)

/// Waits for the first run and judges its calls. The faults end on the way, but a call that fails
/// goes on failing while a request waits for it. Returns false if it has noted a failure.
[[nodiscard]] bool finish_first_tests(live_trial&, const cluster_layout&, duration bound);
/// Call when the servers have recovered. Returns as above.
[[nodiscard]] bool run_tests_again(live_trial&, const cluster_layout&, duration bound);

/// For application::amend: what a trial without faults has seen fail or skipped the second time.
[[nodiscard]] std::optional<std::pair<std::string, std::string>> amend_tests(const trace&);

// What the two runs share.

/// The end of a run of one machine.
struct test_run {
    node_id node;
    test_run_end end;
    std::string description;              ///< with the errors that it has reported
    std::vector<std::string> messages{};  ///< at least one
};
/// Where runs after the faults have begun, in the log of calls.
struct later_positions {
    std::uint64_t first = 0;
    std::optional<std::uint64_t> passing{};  ///< in which all tests have passed
};

/// Compares the calls of the first run with theirs. Returns false if it has noted a failure.
[[nodiscard]] bool judge_first_calls(live_trial&, const cluster_layout&, duration bound,
                                     const later_positions&);

/// The runs that have ended after this many events.
[[nodiscard]] std::vector<test_run> runs_since(const trace&, std::size_t events);

/// Notes it on a machine of the tests. Failures of a kind with the same `identity` are one bug.
/// Unlike the note, a `description` is no part of the trace hash.
template <described Note>
void note_test_failure(live_trial& trial, const cluster_layout& cluster, const Note& failure,
                       const std::string& identity, const std::string& description = "") {
    act_on(trial, cluster.test_nodes().front(),
           [failure, identity, description](fiber_context& self) {
               self.note(failure);
               attach_failure(
                   self, std::make_shared<program_failure>(program_failure{
                             .description = description.empty() ? failure.explanation : description,
                             .lines = {identity}}));
           });
    trial.take("wait 1ms");  // lets the fiber run
}

}  // namespace partita::detail
