// Tries two-phase commit with every combination of lost messages, and prints a counterexample. The
// output is a schedule file, which `partita run` and `partita why` accept.
#include <partita/applications/commit.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/search.hpp>
#include <partita/trials/run.hpp>

#include <iostream>

int main() {
    using namespace partita;

    const application protocol = commit::lampson_2pc();
    const schedule base = undisturbed(protocol, {{"nodes", "4"}});
    local_runner trials(protocol, fault_plan::of(fault_kind::omission));
    const certificate result = exhaust_dynamic(trials, base);

    std::cout << "# Of " << result.executions << " executions with lost messages, "
              << result.failing << " violate a property.\n";
    if (result.minimal_failing.empty()) return 0;
    const failing_trial& first = result.minimal_failing.front();
    std::cout << "# In this one, " << first.report.violation->explanation << '\n'
              << to_text(trials.describe({&base, first.decisions}));
    return 1;
}
