#include <algorithm>
#include <set>

#include <partita/processes/process_actor.hpp>
#include <partita/runtime/context_access.hpp>
#include <partita/runtime/node.hpp>
#include <partita/runtime/trial_resources.hpp>

#include "failure_reader.hpp"

namespace partita {

void process_actor::print_line(context& self, std::string_view line) {
    const trial_resources* const resources = detail::context_access::node_of(self).resources();
    if (resources != nullptr && resources->output != nullptr)
        resources->output->on_line(self.node(), line, true);
}

void attach_failure(context& self, std::shared_ptr<const program_failure> failure) {
    const trial_resources* const resources = detail::context_access::node_of(self).resources();
    if (resources != nullptr && resources->attach_failure)
        resources->attach_failure(std::move(failure));
}

void attach_failure(context& self, const program_end& end, const std::string& program,
                    const std::string& subject) {
    auto failure = std::make_shared<program_failure>(end.failure);
    failure->program = program;
    failure->description = subject + " " + failure->description;
    attach_failure(self, std::move(failure));
}

/// Which other threads have run into a cycle of locks depends on the schedule, so only those that
/// hold one count.
program_failure deadlock_of(const std::vector<thread_wait>& threads) {
    std::set<std::uint32_t> holders;
    for (const thread_wait& each : threads) {
        if (each.holder != 0) holders.insert(each.holder);
    }
    program_failure failure;
    for (const thread_wait& each : threads) {
        if (!holders.empty() && !holders.contains(each.thread)) continue;
        failure.program = each.program;
        failure.errors.push_back(detail::backtrace_error(each.stack));
    }
    return failure;
}

}  // namespace partita
