#pragma once

#include <string>
#include <string_view>

#include <engine/wording/json_report.hpp>
#include <partita/runtime/request_reader.hpp>
#include <partita/sim/trace_table.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/run.hpp>
#include <partita/trials/scenario.hpp>

namespace partita::engine {

/// Formats a trial: the verdict, then `details` such as the schedule, then what happened. A trial
/// on real nodes passes its number of `processes`.
[[nodiscard]] std::string format_trial(const application&, const outcome&, const schedule&,
                                       const std::string& details = "", std::size_t processes = 0);
/// `2.500 ms`.
[[nodiscard]] std::string format_ms(duration);
/// Formats commands and responses. Interleaves faults and notes if the application uses
/// application_builder::tells().
[[nodiscard]] std::string format_history(const application&, const outcome&);
/// Formats the verdict and violation, one field per line.
[[nodiscard]] std::string format_verdict(verdict, const std::optional<violation>&);
/// Formats the reason of a search's first inconclusive trial.
[[nodiscard]] std::string format_first_inconclusive(const std::optional<violation>& reason);
/// Whether a drop with this `reason` means that no actor accepts the message, which is reported. A
/// message to the address of a stopped actor is normal: a late reply.
[[nodiscard]] bool is_refusal(const message_type&, const actor_id& destination,
                              std::string_view reason);
/// The schedule in its text form, indented.
[[nodiscard]] std::string indented(const schedule&);
/// The same with application::host_names.
[[nodiscard]] std::string indented(const application&, const schedule&);

/// A command of `program` that runs the schedule, which it has as a here-document.
[[nodiscard]] std::string document_for(const std::string& program, const schedule&,
                                       const std::optional<std::string>& property,
                                       const std::string& flag = "--trace");

/// The text of a fault event, with application::host_names.
[[nodiscard]] std::string fault_text(const application&, std::string_view);

[[nodiscard]] std::vector<std::string> unmet_deviations(const outcome&, const schedule&);

/// The JSON member for application::uncontrolled.
[[nodiscard]] std::optional<std::string> uncontrolled_in(const application&);
/// The JSON member for application::remarks.
[[nodiscard]] std::optional<std::vector<std::string>> remarks_in(const application&);
/// Whether text reports include it: always, or on request if the application has a parameter for
/// it.
[[nodiscard]] bool shows_uncontrolled(const application&, const schedule&);
/// Also has application::remarks.
[[nodiscard]] std::string format_uncontrolled(const application&, const schedule&);

/// Formats the first difference from a scenario's expected output; empty if there is none.
[[nodiscard]] std::string format_mismatch(const scenario&, const outcome&);
/// Formats the output of each block of a scenario, then the mismatch.
[[nodiscard]] std::string format_scenario(const scenario&, const outcome&);

/// Throws the failure for bad input if the trial had a bad argument or an unusable history.
void refuse_bad_input(const trial_report&);

/// For JSON: the ok, failed and unknown operations of each function.
[[nodiscard]] keyed<keyed<std::uint64_t>> keyed_operations(const std::vector<function_outcomes>&);
/// The same for a trial; nullopt if its programs printed no history.
[[nodiscard]] std::optional<keyed<keyed<std::uint64_t>>> operations_in(const trace&);
/// `write 3 ok, 17 failed, 0 unknown`, for each function.
[[nodiscard]] std::vector<std::string> operation_lines(const keyed<keyed<std::uint64_t>>&);

/// An excuse in a result.
struct excuse_report {
    std::string_view name;
    std::string sentence;
    std::uint64_t trials = 0;
    std::string option;  ///< that turns it off
    std::optional<std::string>
        replay{};  ///< a command for one of the trials; ends with a line break
    std::optional<std::vector<std::string>> messages{};  ///< with which tests have failed
};
PARTITA_MESSAGE(excuse_report, name, sentence, trials, option, replay, messages)

/// Without replays.
[[nodiscard]] std::vector<excuse_report> excuse_reports(const excuse_counts&);
/// The same for one trial. Nothing if it has no excuse.
[[nodiscard]] std::optional<std::vector<excuse_report>> excuses_in(const trial_report&);

/// `excused   db exited or aborted after a disk error in 14 trials (--set disk-exits=fail)`,
/// each with its replay if it has one.
[[nodiscard]] std::string format_excuses(const std::vector<excuse_report>&, bool has_counts = true);

/// The base of the reports on one trial.
struct outcome_fields {
    const partita::schedule& schedule;
    const outcome& result;
    bool with_trace = false;
    std::string application = schedule.application.name;
    partita::verdict verdict = result.verdict;
    nullable<partita::violation> violation{result.violation};
    std::string trace_hash = to_hex(result.trace_hash);
    const partita::history& history = result.history;
    std::vector<std::string> not_met = unmet_deviations(result, schedule);
    std::optional<std::vector<excuse_report>> excuses = excuses_in(result);
    const partita::trace* trace = with_trace ? &result.trace : nullptr;
};

/// Formats the trace as a table and marks the events that explain the verdict. Unless `all` is set,
/// the table ends where the verdict became certain.
[[nodiscard]] std::string table_of(const application&, const schedule&, const outcome&,
                                   table_options);

/// Describes a packet of a program by what it carries. The result is legible().
[[nodiscard]] std::string packet_text(const traced_event&, std::span<const request_part>);

}  // namespace partita::engine
