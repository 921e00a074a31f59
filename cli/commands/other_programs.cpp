#include "other_programs.hpp"

#include <poll.h>
#include <unistd.h>
#include <array>
#include <csignal>
#include <cstdio>
#include <memory>

#include <cli/real_cluster/cluster_directory.hpp>
#include <cli/recordings/recording.hpp>
#include <cli/report/failure.hpp>
#include <engine/replaying/files.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/json.hpp>
#include <partita/text/quote.hpp>
#include <partita/workers/interruptions.hpp>

namespace partita::cli {
namespace {

replay_fit fit_in(const json_reader& reader) {
    for (const replay_fit each : {replay_fit::exact, replay_fit::repaired, replay_fit::stale}) {
        if (to_text(each) == reader.text()) return each;
    }
    reader.expected("exact, repaired or stale");
}

bool is_set_in(const json_reader& entry, std::string_view key) {
    const bool* const flag = entry.has(key) ? std::get_if<bool>(&entry[key].value().is) : nullptr;
    return flag != nullptr && *flag;
}

/// Leaves out the line numbers, which are valid only for the other build.
std::optional<failure_identity> identity_in(const json_reader& problem) {
    if (!problem.has("identity") || problem["identity"].is_null()) return std::nullopt;
    const json_reader identity = problem["identity"];
    return failure_identity{
        .text = identity["text"].text(),
        .statements = identity.has("statements") ? identity["statements"].text() : ""};
}

replayed answer_in(const json_reader& entry) {
    replayed result;
    result.outcome.fit = fit_in(entry["replay"]);
    for (const json_reader& each : entry["edits"].items())
        result.outcome.edits.push_back(each.text());
    if (entry.has("neighbours"))  // older programs do not try any
        result.outcome.neighbours = static_cast<std::size_t>(entry["neighbours"].count());
    if (entry.has("undecided"))
        result.outcome.undecided = static_cast<std::size_t>(entry["undecided"].count());
    if (entry.has("overlapping"))
        result.outcome.overlapping = static_cast<std::size_t>(entry["overlapping"].count());
    result.outcome.trace_changed = is_set_in(entry, "trace_changed");
    result.fails_differently = is_set_in(entry, "fails_differently");
    if (entry.has("nearby_violation"))
        result.outcome.nearby_violation = violation_in(entry["nearby_violation"]);
    result.outcome.report.verdict = verdict_in(entry["verdict"]);
    if (entry.has("failing_schedule"))  // another release may have lines that this one lacks
        result.outcome.replayed =
            parse_schedule(entry["failing_schedule"].text()).value_or(schedule{});
    std::optional<violation>& problem = result.outcome.report.violation;
    problem = violation_in(entry["violation"]);
    if (problem) problem->identity = identity_in(entry["violation"]);
    return result;
}

/// Throws interrupted after a signal, or at the deadline.
std::string output_of(std::vector<std::string> words, const other_options& options,
                      const std::string& errors) {
    constexpr int slice_ms = 100;
    const auto is_late = [&] { return std::chrono::steady_clock::now() > options.deadline; };
    if (interruptions::came() != 0 || is_late()) throw interrupted{};
    words.front() = as_operand(words.front());
    words.insert(words.end(), options.arguments.begin(), options.arguments.end());
    // popen() does not return the id of the process, so that is the first line.
    const std::string command =
        "echo $$; " +
        (options.search_path ? "export PATH=" + shell_line({*options.search_path}) + "; " : "") +
        "exec " + shell_line(words) + " </dev/null 2>" + shell_line({errors});
    const std::unique_ptr<FILE, int (*)(FILE*)> output(::popen(command.c_str(), "r"), &::pclose);
    std::string text;
    std::array<char, 4'096> block{};
    while (output != nullptr) {
        pollfd ready{::fileno(output.get()), POLLIN, 0};
        if (::poll(&ready, 1, slice_ms) > 0) {
            const ssize_t size = ::read(ready.fd, block.data(), block.size());
            if (size <= 0) break;
            text.append(block.data(), static_cast<std::size_t>(size));
        }
        if (!text.empty() && (is_late() || interruptions::came() != 0)) {
            ::kill(std::stoi(text), SIGTERM);
            throw interrupted{};
        }
    }
    if (interruptions::came() != 0) throw interrupted{};
    return text.substr(text.find('\n') + 1);
}

}  // namespace

std::optional<other_trial> run_in(std::vector<std::string> command, const std::string& text,
                                  const other_options& options) {
    const temporary_directory scratch;
    const std::string file = scratch.path() / "trial.schedule";
    write_file(file, text);
    command.insert(command.end(), {"run", "--json", file});
    const std::string output = output_of(std::move(command), options, "/dev/null");
    const auto answer = read_json(output, file, {}, [](const json_reader& it) {
        other_trial trial{.verdict = verdict_in(it["verdict"]),
                          .violation = violation_in(it["violation"]),
                          .trace_hash = it["trace_hash"].text(),
                          .has_met_all = !it.has("not_met") || it["not_met"].items().empty()};
        if (trial.violation) trial.violation->identity = identity_in(it["violation"]);
        return trial;
    });
    return answer ? std::optional(*answer) : std::nullopt;
}

std::vector<replayed> replay_in(const session& invocation, const std::vector<std::string>& command,
                                const std::vector<stored_schedule>& inputs,
                                const other_options& options) {
    const std::string& program = command.back();
    const temporary_directory scratch;
    std::vector<std::string> files;
    for (std::size_t index = 0; index < inputs.size(); ++index) {
        const std::string number = std::to_string(index);
        const std::string name = std::string(20 - number.size(), '0') + number + ".schedule";
        // Every build finds a path that is relative to the working directory.
        const stored_schedule input =
            moved_to(invocation, inputs[index], {}).value_or(inputs[index]);
        files.push_back(scratch.path() / name);
        write_file(files.back(), input.finding ? to_text(*input.finding) : input.text);
    }
    const std::string errors = scratch.path() / "errors";
    std::vector<std::string> words = command;
    words.insert(words.end(), {"regress", "--json", "--from", scratch.path().string()});
    const std::string output = output_of(std::move(words), options, errors);
    auto answers = read_json(output, program, {}, [](const json_reader& all) {
        std::vector<replayed> replays;
        for (const json_reader& each : all.items()) replays.push_back(answer_in(each));
        return replays;
    });
    if (answers && answers->size() == inputs.size()) return std::move(*answers);
    const std::string error_text = read_file(errors);
    for (std::size_t index = 0; index < inputs.size(); ++index) {
        const std::size_t offset = error_text.find(files[index]);
        if (offset == std::string::npos) continue;
        const std::string rest = error_text.substr(offset + files[index].size());
        throw failure(inputs[index].name + rest.substr(0, rest.find('\n')) + " (reported by " +
                      program + ")");
    }
    throw failure(
        program + ": expected a program built with partita::run_program" +
        (error_text.empty() ? "" : "; it printed: " + error_text.substr(0, error_text.find('\n'))));
}

}  // namespace partita::cli
