#include <cli/recordings/incident_replay.hpp>

#include <sys/mman.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <memory>
#include <new>
#include <set>

#include <cli/recordings/incident_trace.hpp>
#include <cli/recordings/node_player.hpp>
#include <cli/recordings/node_tape.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <engine/replaying/files.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/number.hpp>
#include <partita/workers/messages.hpp>
#include <partita/workers/worker.hpp>

namespace partita::cli {
namespace {

/// The tapes of the nodes of one application.
struct incident {
    application app;
    std::vector<std::string> tapes;  ///< those of one node are in their order
    std::vector<fatal_input> fatal;  ///< for each tape
    partita::schedule schedule;      ///< only names the application
};

/// Where a replay is.
struct position {
    std::atomic<std::uint64_t> tape{0};
    std::atomic<std::uint64_t> input{0};  ///< see play(); 0 between tapes
};

/// Returns one that workers share with this process.
std::shared_ptr<position> shared_position() {
    void* const memory =
        mmap(nullptr, sizeof(position), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (memory == MAP_FAILED) throw std::bad_alloc();
    return {new (memory) position, [](position* it) { munmap(it, sizeof(position)); }};
}

incident incident_in(const session& invocation, const std::vector<std::string>& paths) {
    incident result;
    std::set<std::pair<std::string, std::uint64_t>> incarnations;
    for (const std::string& path : paths) {
        for (std::string& tape : read_tapes(path)) {
            const recorded_setup setup = setup_in(tape);
            if (result.tapes.empty()) {
                const auto found = find_application(invocation, setup.node.application);
                if (!found) throw failure(path + ": " + found.error().message);
                result.app = **found;
                result.schedule.application.name = result.app.name;
            }
            if (setup.node.application != result.app.name) {
                throw failure(path + ": a recording of " + setup.node.application +
                              ", expected one of " + result.app.name);
            }
            if (!incarnations.emplace(setup.node.name, setup.incarnation).second)
                throw failure(path + ": this recording of " + setup.node.name + " is given twice");
            result.tapes.push_back(std::move(tape));
        }
    }
    std::ranges::stable_sort(result.tapes, {},
                             [](const std::string& it) { return setup_in(it).incarnation; });
    result.fatal.resize(result.tapes.size());
    return result;
}

std::vector<played_node> play_all(const incident& input, position& current) {
    std::vector<played_node> all;
    all.reserve(input.tapes.size());
    for (std::size_t tape = 0; tape < input.tapes.size(); ++tape) {
        current.tape = tape;
        all.push_back(play(input.app, input.tapes[tape], input.fatal[tape], current.input));
        current.input = 0;
    }
    return all;
}

/// What the reader must know about the ends of the recordings.
std::vector<std::string> notices_of(const std::vector<played_node>& all) {
    const time_point start = std::ranges::min_element(all, {}, &played_node::start)->start;
    std::vector<std::string> notices;
    for (const played_node& each : all) {
        if (each.end == tape_end::stopped || each.difference) continue;
        const std::string prefix =
            "The recording of " + each.id.name() + " ends at " + format_ms(each.last - start);
        if (each.end == tape_end::cut) {
            notices.push_back(prefix + ", at its limit of size or at an error of the disk.");
        } else if (each.end == tape_end::killed) {
            notices.push_back(prefix + ": the node was killed, or is still running.");
        } else {
            notices.push_back(prefix + ", inside a handler. The rest of that is not compared.");
        }
    }
    return notices;
}

struct incident_report : outcome_fields {
    std::vector<recording_difference> differences;
    std::vector<std::string> notices;
    std::size_t nodes = 0;  ///< that have a recording
    bool equal = differences.empty();
    std::uint64_t events = result.counters.events;
};
PARTITA_PARTIAL_MESSAGE(incident_report, application, equal, events, nodes, differences, notices,
                        verdict, violation, trace_hash, history, trace)

struct incident_output {
    std::string text;
    std::vector<std::string> notices;
    int code = 0;
};
PARTITA_MESSAGE(incident_output, text, notices, code)

incident_output replay_incident_here(const incident& input, const recording_replay_options& options,
                                     const table_options& table, position& current) {
    const std::vector<played_node> all = play_all(input, current);
    outcome result = merged_outcome(all);
    std::vector<recording_difference> differences;
    std::set<node_id> nodes;
    for (const played_node& each : all) {
        nodes.insert(each.id);
        if (each.difference) differences.push_back(*each.difference);
    }
    if (!differences.empty() && !result.violation) {
        result.verdict = verdict::inconclusive;
        result.violation = {"recording", "diverged", "the replay has stopped at a difference"};
    }
    const incident_report report{
        {input.schedule, result, options.trace}, differences, notices_of(all), nodes.size()};
    incident_output output{
        {}, report.notices, report.equal ? exit_code_of(result.verdict) : nondeterministic};
    if (options.json) {
        output.text = as_json(report) + "\n";
        return output;
    }
    output.text = format_verdict(result.verdict, result.violation);
    if (options.trace) output.text += table_of(input.app, input.schedule, result, table);
    output.text += format_history(input.app, result);
    for (const std::string& each : report.notices) output.text += each + "\n";
    output.text += comparison_text(differences, report.events, report.nodes);
    return output;
}

/// If an input ends the worker, notes it as fatal and begins again. A failure cannot leave a
/// worker, so it travels as an output with the code for bad input.
tl::expected<incident_output, worker_end> replay_incident_isolated(
    incident& input, const recording_replay_options& options) {
    const table_options table = table_for_output(options.no_color);  // the worker has no terminal
    const std::shared_ptr<position> current = shared_position();
    const auto replay = [&]() -> incident_output {
        try {
            return replay_incident_here(input, options, table, *current);
        } catch (const failure& error) {
            return {error.what(), {}, exit_code::bad_input};
        }
    };
    for (;;) {
        auto output = options.runs_here ? replay()
                                        : call_in_worker<incident_output>(replay, options.watchdog);
        if (output && output->code == exit_code::bad_input) throw failure(output->text);
        if (output || output.error().is_defect || current->input == 0) return output;
        fatal_input& fatal = input.fatal.at(current->tape);
        if (fatal.number != 0) return output;
        fatal = {current->input.exchange(0), output.error().kind};
    }
}

struct ended_incident_report {
    partita::verdict verdict = partita::verdict::violated;
    partita::violation violation;
};
PARTITA_MESSAGE(ended_incident_report, verdict, violation)

}  // namespace

std::vector<std::string> node_recordings_in(const std::string& target,
                                            const std::vector<std::string>& more) {
    std::vector<std::string> paths{target};
    for (const std::string& each : more) paths.push_back(as_operand(each));
    const auto other = std::ranges::find_if_not(paths, is_node_recording);
    if (other == paths.end()) return paths;
    if (more.empty()) return {};
    if (!std::filesystem::exists(*other)) throw failure(*other + ": no such recording");
    throw failure(*other + ": expected one ID or FILE, or only recordings of `node --record`");
}

int replay_incident(const session& invocation, const std::vector<std::string>& paths,
                    const recording_replay_options& options) {
    incident input = incident_in(invocation, paths);
    const auto output = replay_incident_isolated(input, options);
    if (output) {
        print_with_table(output->text);
        return output->code;
    }
    const ended_incident_report report{.violation = violation_of(output.error(), options.watchdog)};
    print(options.json ? as_json(report) + "\n" : format_verdict(report.verdict, report.violation));
    return exit_code::violated;
}

std::pair<why_subject, int> incident_subject(const session& invocation,
                                             const std::vector<std::string>& paths,
                                             const isolation_options& isolation) {
    const auto input = std::make_shared<incident>(incident_in(invocation, paths));
    why_subject subject{input->app, input->schedule, isolation};
    subject.has_schedule = false;
    std::vector<std::string> words{invocation.program, "replay"};
    words.insert(words.end(), paths.begin(), paths.end());
    words.emplace_back("--trace");
    subject.replay = legible_command(words);
    // If the replay does not end a worker, it is safe to run in this process.
    const auto output = replay_incident_isolated(*input, {.watchdog = isolation.watchdog});
    if (!output) {
        subject.recorded =
            [problem = violation_of(output.error(), isolation.watchdog)](const application&) {
                outcome result = outcome();
                result.verdict = verdict::violated;
                result.violation = problem;
                return result;
            };
        subject.notices = {"The replay ends its process, so it has no trace. Use a debugger."};
        return {subject, exit_code::violated};
    }
    subject.notices = output->notices;
    if (output->code == exit_code::nondeterministic)
        subject.notices.emplace_back("This replay diverged from the recording, and ends there.");
    subject.recorded = [input](const application&) {
        position current;
        return merged_outcome(play_all(*input, current));
    };
    return {subject, output->code};
}

}  // namespace partita::cli
