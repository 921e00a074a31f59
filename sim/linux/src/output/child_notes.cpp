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

void finding_reader::add(context& self, const protocol::record& next, const machine_files& files) {
    const auto origin = next.as<protocol::sanitizer_output>();
    const std::size_t name_end = next.data.find('\0');
    if (!reporters_.contains(origin.process))
        reporters_.emplace(origin.process,
                           reporter{origin, std::string(next.data.substr(0, name_end))});
    reporter& source = reporters_.at(origin.process);
    if (source.is_noted) return;
    // A stall within a report must not end it, so no time passes for its reader.
    source.output.add(output_stream::standard_error, next.data.substr(name_end + 1), {},
                      [](output_stream, std::string_view) {});
    note_finding(self, source, files);
}

void finding_reader::end_job(context& self, job_id job, const machine_files& files) {
    for (auto& [id, each] : reporters_) {
        if (each.origin.job != job || each.is_noted) continue;
        each.output.close_reports();
        note_finding(self, each, files);
    }
    std::erase_if(reporters_, [&](const auto& it) { return it.second.origin.job == job; });
}

void finding_reader::note_finding(context& self, reporter& source, const machine_files& files) {
    std::optional<program_failure> failure = source.output.take_finding();
    if (!failure) return;
    source.is_noted = true;
    failure->program = source.program;
    add_statements(*failure, files);
    if (source.origin.is_child != 0) {
        self.note(child_finding{source.program, source.origin.process});
    } else {
        self.note(program_finding{source.program});
    }
    attach_failure(self, std::make_shared<program_failure>(std::move(*failure)));
}

}  // namespace partita::detail
