#include <partita/workers/twin.hpp>

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <span>
#include <stdexcept>
#include <system_error>
#include <thread>

#include <partita/runtime/progress.hpp>
#include <partita/text/number.hpp>
#include <partita/text/own_program.hpp>
#include <partita/trials/one_property.hpp>
#include <partita/trials/violation_kinds.hpp>
#include <partita/workers/interruptions.hpp>
#include <partita/workers/messages.hpp>
#include <partita/workers/worker.hpp>

extern char** environ;

namespace partita {
PARTITA_MESSAGE(application_file, path, text, tolerates_mistakes, secrets)
}  // namespace partita

namespace partita::engine {
namespace {

constexpr const char* twin_word = "partita-twin";
constexpr int twin_descriptor = 3;

/// A request to a twin, and its reply.
struct twin_question {
    partita::schedule schedule;
    std::uint64_t event = 0;                 ///< event whose line to return, from 1; 0 for none
    std::optional<application_file> file{};  ///< of the application, so that it is not read again
    /// If it is the only one. A trial ends when its verdict is known, so this affects the trace.
    std::optional<std::string> property{};
    std::int64_t watchdog_ms = 0;
    secret_values variables{};  ///< for the marks in the schedule
};
struct twin_answer {
    std::uint64_t trace_hash = 0;
    std::uint64_t output_hash = 0;
    std::vector<std::uint64_t> lines{};  ///< digests of all events, when a line was wanted
    std::string line{};
    bool has_no_result = false;  ///< so that the hashes say nothing
};

PARTITA_MESSAGE(twin_question, schedule, event, file, property, watchdog_ms, variables)
PARTITA_MESSAGE(twin_answer, trace_hash, output_hash, lines, line, has_no_result)

bool can_start_twin = false;

/// Whether these are the arguments that the process was started with.
bool are_process_arguments(int argc, char** argv) {
    std::ifstream file("/proc/self/cmdline", std::ios::binary);
    const std::string all{std::istreambuf_iterator<char>(file), {}};
    if (argc == 0) return false;
    std::string operands(1, '\0');
    for (int index = 1; index < argc; ++index) operands += std::string(argv[index]) + '\0';
    // A loader has its own name and options first, and then the file of the program.
    const own_program program = find_own_program();
    return program.is_started_by_loader ? all.ends_with('\0' + program.name.string() + operands)
                                        : all == argv[0] + operands;
}

twin_question question_about(const application& app, const schedule& trial, std::uint64_t event) {
    twin_question question{trial, event, app.file};
    for (const auto& [name, value] : trial.application.parameters)
        add_marked_variables(value, question.variables);
    if (app.properties.size() == 1 && !app.properties.front().usual)
        question.property = app.properties.front().name;
    return question;
}

twin_answer answer_to(const application& application, const twin_question& question) {
    const outcome result = run(application, question.schedule, {.record_sites = false});
    // The first run had a valid schedule, so this process lacks something, such as a child.
    if (has_kind(result, violation_kind::bad_schedule)) return {.has_no_result = true};
    twin_answer answer{.trace_hash = result.trace_hash,
                       .output_hash = result.output_hash,
                       .has_no_result = result.is_timed_out};
    if (question.event == 0) return answer;
    const auto events = result.trace.events();
    for (const traced_event& each : events)
        answer.lines.push_back(name_hash(result.trace.line(each)));
    if (question.event <= events.size())
        answer.line = result.trace.line(events[question.event - 1]);
    return answer;
}

/// The watchdog of the worker bounds the time without progress, and not that of the trial.
twin_answer watched_answer_to(const application& application, const twin_question& question) try {
    program_hang_time = std::chrono::milliseconds(question.watchdog_ms);
    const auto answer = call_in_worker<twin_answer>(
        [&] { return answer_to(application, question); }, program_hang_time);
    if (answer) return *answer;
    // The first run has not ended its process, so a crash is a difference.
    const violation end = violation_of(answer.error(), program_hang_time);
    return {.has_no_result = kind_of(end) == violation_kind::hang};
} catch (const std::runtime_error&) {
    return {.has_no_result = true};  // the computer has hindered every attempt
}

/// The list that execve takes, which ends with null.
std::vector<char*> pointers_to(std::vector<std::string>& words) {
    std::vector<char*> pointers;
    pointers.reserve(words.size() + 1);
    for (std::string& each : words) pointers.push_back(each.data());
    pointers.push_back(nullptr);
    return pointers;
}

[[noreturn]] void become_twin(const pipe_end& parent) {
    std::error_code ignored;
    const std::string directory = std::filesystem::current_path(ignored);
    if (::dup2(parent.descriptor(), twin_descriptor) < 0 || ::chdir("/") != 0) ::_exit(1);
    // Keep the variables of the loader and sanitizers.
    std::vector<std::string> variables{"HOME=/nonexistent", "LC_ALL=POSIX", "TZ=Pacific/Kiritimati",
                                       "PARTITA_TWIN=1", "PARTITA_ORIGINAL_DIRECTORY=" + directory};
    for (char** each = environ; *each != nullptr; ++each) {
        const std::string_view entry(*each);
        if (entry.starts_with("LD_") || entry.find("SAN_OPTIONS=") != std::string_view::npos)
            variables.emplace_back(entry);
        // The twin must not get or build an image again; see partita/images/image.hpp.
        if (entry.starts_with("PARTITA_FOUND_IMAGES=")) variables.emplace_back(entry);
        // Nodes that are processes must find the same programs.
        if (entry.starts_with("PATH="))
            variables.push_back("PARTITA_ORIGINAL_" + std::string(entry));
    }
    std::vector<std::string> arguments{"partita"};
    if (const own_program program = find_own_program(); program.is_started_by_loader)
        arguments.push_back(program.name);
    arguments.emplace_back(twin_word);
    ::execve("/proc/self/exe", pointers_to(arguments).data(), pointers_to(variables).data());
    ::_exit(1);
}

void wait_beyond(std::time_t second) {
    while (std::time(nullptr) == second) std::this_thread::sleep_for(std::chrono::milliseconds(5));
}

}  // namespace

/// A worker that executes the program again. It answers its questions in order.
class twin_check::twin_process {
   public:
    explicit twin_process(std::chrono::milliseconds watchdog) : watchdog_(watchdog) {}

    /// Returns the number of the question.
    [[nodiscard]] std::uint64_t send(twin_question question) {
        question.watchdog_ms = watchdog_.count();
        // If the twin has exited, answer() finds that out.
        (void)process_.pipe().write_all(frame_of(question).bytes());
        return questions_++;
    }

    /// Returns nullopt if the twin has exited, or has no result in time. Throws interrupted after a
    /// signal. Requires: no answer to this or a later question has been read.
    [[nodiscard]] std::optional<twin_answer> answer(
        std::uint64_t question, std::chrono::steady_clock::time_point deadline) {
        const pipe_end& pipe = process_.pipe();
        for (;;) {
            if (const auto frame = frames_.next()) {
                if (answers_++ != question) continue;
                auto answer = frame_reader(*frame).take<twin_answer>();
                return answer.has_no_result ? std::nullopt : std::optional(std::move(answer));
            }
            if (interruptions::came() != 0) throw interrupted();
            if (std::chrono::steady_clock::now() > deadline) return std::nullopt;
            pollfd ready{pipe.descriptor(), POLLIN, 0};
            if (::poll(&ready, 1, worker::slice_ms(watchdog_)) > 0 &&
                !pipe.read_more(frames_.incoming()))
                return std::nullopt;
        }
    }

    [[nodiscard]] std::optional<twin_answer> ask(twin_question question) {
        return answer(send(std::move(question)), std::chrono::steady_clock::time_point::max());
    }

   private:
    std::chrono::milliseconds watchdog_;
    worker process_{[](pipe_end& pipe, heartbeat&) { become_twin(pipe); }};
    frame_buffer frames_;
    std::uint64_t questions_ = 0;
    std::uint64_t answers_ = 0;
};

twin_check::twin_check(const application& application, std::size_t trials_max)
    : application_(application), trials_max_(trials_max) {}

twin_check::~twin_check() = default;

void twin_check::add(sampled_trial trial) {
    if (sample_.empty()) first_time_ = std::time(nullptr);
    if (sample_.size() == trials_max_) sample_.pop_back();
    sample_.push_back({std::move(trial)});
}

bool twin_check::start_twin(const isolation_options& options) {
    try {
        if (can_start_twin && !twin_) twin_ = std::make_unique<twin_process>(options.watchdog);
    } catch (const std::system_error&) {
        return false;  // a limit on processes must not discard a search
    }
    return twin_ != nullptr;
}

void twin_check::ask_about(entry& each) {
    if (!each.question)
        each.question = twin_->send(question_about(application_, each.trial.schedule, 0));
}

void twin_check::begin(const isolation_options& options) {
    if (std::time(nullptr) == first_time_ || !start_twin(options)) return;
    for (entry& each : sample_) ask_about(each);
}

twin_check::finding twin_check::compare(const isolation_options& options, std::size_t trials_max,
                                        std::chrono::steady_clock::time_point deadline) {
    if (sample_.empty()) return {std::nullopt, true};
    if (!start_twin(options)) return {};
    wait_beyond(first_time_);
    finding result{std::nullopt, true};
    for (entry& each : std::span(sample_).first(std::min(sample_.size(), trials_max))) {
        ask_about(each);
        const sampled_trial& trial = each.trial;
        const std::optional<twin_answer> answer = twin_->answer(each.question.value(), deadline);
        result.is_complete = answer.has_value();
        if (!answer) break;
        if (answer->trace_hash == trial.trace_hash && answer->output_hash == trial.output_hash)
            continue;
        result.leak = {trial.schedule, divergence_of(trial, answer->trace_hash, options)};
        break;
    }
    twin_.reset();
    for (entry& each : sample_) each.question.reset();
    return result;
}

/// Finds where the traces diverge. `first` is from this process, `second` from the twin.
divergence twin_check::divergence_of(sampled_trial trial, std::uint64_t twin_hash,
                                     const isolation_options& options) {
    // Details such as system calls differ before any message does.
    if (!application_.detail_parameter.empty())
        trial.schedule.application.parameters[application_.detail_parameter] = "on";
    if (!application_.log_parameter.empty())
        trial.schedule.application.parameters[application_.log_parameter] = "on";
    const outcome local = run_isolated(application_, trial.schedule, options);
    const auto events = local.trace.events();
    wait_beyond(std::time(nullptr));  // the clock may be the cause
    const auto remote = twin_->ask(question_about(application_, trial.schedule, 1));
    std::uint64_t index = 0;
    while (remote && index < std::min(events.size(), remote->lines.size()) &&
           name_hash(local.trace.line(events[index])) == remote->lines[index]) {
        ++index;
    }
    if (!remote || (index == events.size() && index == remote->lines.size())) {
        return {0, "trace hash " + to_hex(trial.trace_hash), "trace hash " + to_hex(twin_hash)};
    }
    const auto reply = twin_->ask(question_about(application_, trial.schedule, index + 1));
    const std::string nothing = "(nothing)";
    const std::string line = index < events.size() ? local.trace.line(events[index]) : nothing;
    return with_source({index + 1, line, reply && !reply->line.empty() ? reply->line : nothing},
                       application_, trial.schedule, options);
}

bool serve_as_twin(int argc, char** argv, const std::vector<application>& applications) {
    const bool is_twin = argc == 2 && std::string_view(argv[1]) == twin_word;
    if (!is_twin) {
        can_start_twin = are_process_arguments(argc, argv);
        return false;
    }
    const pipe_end parent(twin_descriptor);
    frame_buffer frames;
    std::optional<application> loaded;  // all questions are about one application
    while (parent.read_more(frames.incoming())) {
        while (const auto frame = frames.next()) {
            const auto request = frame_reader(*frame).take<twin_question>();
            for (const auto& [name, value] : request.variables)
                ::setenv(name.c_str(), value.c_str(), 1);
            const auto app = std::ranges::find(applications, request.schedule.application.name,
                                               &application::name);
            if (app == applications.end()) return true;
            if (!loaded) {
                const auto described =
                    request.file ? app->load(*request.file) : result<application>(*app);
                if (!described) return true;
                loaded = request.property ? with_one_property(*described, *request.property)
                                          : *described;
                if (!loaded) return true;
            }
            if (!parent.write_all(frame_of(watched_answer_to(*loaded, request)).bytes()))
                return true;
        }
    }
    return true;
}

}  // namespace partita::engine
