#include "child_notes.hpp"

#include <memory>
#include <string>
#include <utility>

#include "source_lines.hpp"

namespace partita::detail {

void note_child_crash(context& self, const protocol::record& next, const job_output* job,
                      const crash_backtrace* crash, time_point now, const machine_files& files) {
    const auto [id, signal, handled_fault] = next.as<protocol::process_crashed>();
    const child_crash child{std::string(next.data), id, signal_name(signal)};
    const job_output silent;
    program_failure failure = (job != nullptr ? *job : silent).failure_of_child(child, crash, now);
    if (handled_fault != 0) failure.child_signals = {signal_name(handled_fault)};
    add_statements(failure, files);
    self.note(child);
    attach_failure(self, std::make_shared<program_failure>(std::move(failure)));
}

void note_child_finding(context& self, job_output& job, const machine_files& files) {
    auto finding = job.take_child_finding();
    if (!finding) return;
    auto& [child, failure] = *finding;
    add_statements(failure, files);
    self.note(child);
    attach_failure(self, std::make_shared<program_failure>(std::move(failure)));
}

}  // namespace partita::detail
