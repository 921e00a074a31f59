#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <climits>
#include <cstdio>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include <partita/runtime/running_node.hpp>
#include <partita/runtime/socket_node.hpp>

#include <cli/monitoring/node_metrics.hpp>
#include <cli/nodes/hosted_application.hpp>
#include <cli/nodes/security_arguments.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/recordings/node_recorder.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <engine/replaying/files.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/deployment.hpp>
#include "commands.hpp"

namespace partita::cli {
namespace {

struct node_arguments {
    node_setup setup;
    socket_node_options node;  ///< options_in() adds what no single flag sets
    std::optional<std::string> discovery;
    security_arguments security;
    std::vector<std::string> parallelism;
    std::optional<std::string> trace;
    std::optional<std::string> metrics;
    std::optional<std::chrono::nanoseconds> health;
    duration drain = 5s;
    std::optional<std::string> record;
    std::uint64_t record_bytes_max = 64 << 20;
};

// ---- options -----------------------------------------------------------------------------------

void take_parallelism(const std::string& text, std::vector<channel_options>& channels) {
    const std::size_t sign = text.find('=');
    const auto count =
        parse_number<std::uint32_t>(sign == std::string::npos ? "" : text.substr(sign + 1), 1, 64);
    if (!count) {
        throw failure("--parallelism " + text + ": expected CHANNEL=N, N a number from 1 to 64");
    }
    set_parallelism(channels, text.substr(0, sign), *count);
}

socket_node_options options_in(const application& application, const node_arguments& args,
                               const hosted_application& host) {
    const overlay_options& overlay = host.overlay();
    socket_node_options options = args.node;
    options.name = args.setup.name;
    options.channels = application.channels;
    options.queues = limits_in(host.parameters());
    options.cluster = args.security.cluster;
    if (!args.setup.contacts.empty()) options.towards = args.setup.contacts.front();
    options.role = role_text(overlay);
    for (const std::string& each : args.parallelism) take_parallelism(each, options.channels);
    options.overlay_with = [overlay](const peer_spec& self, std::uint64_t incarnation) {
        return make_overlay(overlay, self, incarnation);
    };
    options.security = args.security.read();
    return options;
}

// ---- lifecycle ---------------------------------------------------------------------------------

/// Each peer needs descriptors, and the default soft limit is meant for select().
void raise_open_file_limit() {
    rlimit files{};
    if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return;
    files.rlim_cur = files.rlim_max;
    (void)::setrlimit(RLIMIT_NOFILE, &files);
}

sigset_t end_signals() {
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGINT);
    return set;
}

/// Waits for one of the signals, printing health lines if requested.
void await_end(const sigset_t& signals, const metric_sources& sources,
               std::optional<duration> interval) {
    health_line health;
    const duration pause = interval.value_or(std::chrono::hours(24));
    timespec timeout{};
    timeout.tv_sec = std::chrono::duration_cast<std::chrono::seconds>(pause).count();
    timeout.tv_nsec = (pause % std::chrono::seconds(1)).count();
    for (;;) {
        if (sigtimedwait(&signals, nullptr, &timeout) > 0) return;
        if (errno == EAGAIN && interval)
            complain(sources.node.self().name + ": " + health.next(sources, pause));
    }
}

/// Passes calls to the application, and to the recorder if there is one.
class node_host {
   public:
    node_host(const application& app, const node_arguments& args)
        : hosted(app, args.setup, complain), setup_(args.setup) {}

    /// Makes a node with these options run the application.
    void attach(socket_node_options& options, const node_arguments& args) {
        options.serve = [this](node& here, const envelope& request, answer_function answer) {
            if (recorder_) return recorder_->serve(hosted, here, request, std::move(answer));
            hosted.serve(here, request, std::move(answer));
        };
        if (!args.record) return;
        if (options.threads != 1) throw failure("--record: expected a node of one thread");
        if (args.trace) check_distinct(*args.trace, *args.record);
        recorder_.emplace(*args.record, args.record_bytes_max, [this](const std::string& line) {
            is_recording = false;
            complain(setup_.name + ": " + line);
        });
        is_recording = true;
        options.replace_ports = [this](const peer_spec& self, const node_options& own, ports& all) {
            recorder_->decorate(setup_, self, own, all);
        };
    }
    void start(node& here) {
        if (recorder_) return recorder_->start(hosted, here);
        hosted.start(here);
    }
    void act(tape_input kind, const std::function<void()>& action) {
        if (recorder_) return recorder_->act(kind, action);
        action();
    }
    void finish() {
        if (recorder_) recorder_->finish();
    }

    hosted_application hosted;
    std::atomic<bool> is_recording = false;

   private:
    node_setup setup_;
    std::optional<node_recorder> recorder_;
};

/// Returns false if `is_done` does not hold by the deadline.
bool poll_until(time_point deadline, const std::function<bool()>& is_done) {
    while (!is_done()) {
        if (steady_now() >= deadline) return false;
        std::this_thread::sleep_for(10ms);
    }
    return true;
}

/// Begins with the last thread, because the first one starts the actors of the others. Each thread
/// has its share of the time before the next one begins, so one that blocks does not stop the rest.
bool stop_actors(socket_node& here, node_host& host, std::size_t threads, time_point deadline) {
    const auto done = std::make_shared<std::vector<std::atomic<bool>>>(threads);
    for (std::size_t thread = threads; thread-- > 0;) {
        here.post_to(thread, [&host, done, thread](node& local) {
            host.act(tape_input::stop_in_order, [&] {
                // Every node that runs is a running_node.
                static_cast<running_node&>(local).stop_in_order([=] { (*done)[thread] = true; });
            });
        });
        const duration share = (deadline - steady_now()) / static_cast<duration::rep>(thread + 1);
        poll_until(steady_now() + share, [&] { return (*done)[thread].load(); });
    }
    return poll_until(deadline, [&] { return std::count(done->begin(), done->end(), false) == 0; });
}

/// Whether all threads have answered by the deadline that they have no message left to send.
bool has_sent_all(socket_node& here, std::size_t threads, time_point deadline) {
    struct answers {
        std::atomic<std::size_t> threads = 0;
        std::atomic<bool> has_messages = false;
    };
    const auto sum = std::make_shared<answers>();
    for (std::size_t thread = 0; thread < threads; ++thread) {
        here.post_to(thread, [&here, sum, thread](node& local) {
            if (static_cast<running_node&>(local).messages_pending() != 0 ||
                here.count().queued_bytes != 0 || !here.is_acknowledged(thread))
                sum->has_messages = true;
            ++sum->threads;
        });
    }
    return poll_until(deadline, [&] { return sum->threads == threads; }) && !sum->has_messages;
}

/// Refuses new commands and waits for the running ones, stops the supervisors, and sends the queued
/// messages. Logs each stage that runs out of time.
void drain(socket_node& here, node_host& host, const node_arguments& args) {
    const time_point start = steady_now();
    const time_point deadline = start + args.drain;
    const auto expect = [&](bool is_done, const std::string& stage) {
        if (!is_done) complain(args.setup.name + ": --drain is too short for " + stage);
    };
    const auto is_closed = std::make_shared<std::atomic<bool>>(false);
    here.post([&host, is_closed](node&) {
        host.act(tape_input::refuse_commands, [&host] { host.hosted.refuse_commands(); });
        *is_closed = true;
    });
    // A command that waits for long must leave time for the supervisors.
    poll_until(start + args.drain * 3 / 4,
               [&] { return *is_closed && host.hosted.commands_running() == 0; });
    expect(host.hosted.commands_running() == 0, "the running commands");
    // Clients that were just answered may have another command in flight. Give them a definite
    // refusal instead of an unknown outcome.
    const time_point grace_end = std::min(deadline, steady_now() + 250ms);
    if (args.drain == duration{0}) return;
    expect(stop_actors(here, host, args.node.threads, deadline), "the supervisors");
    // A thread counts the messages of its last handler as queued when its turn ends.
    std::this_thread::sleep_for(std::max<duration>(grace_end - steady_now(), 20ms));
    expect(poll_until(deadline, [&] { return has_sent_all(here, args.node.threads, deadline); }),
           "the queued messages");
}

/// Stops the node on a disk error, which kills actors, so that the operator notices.
class disk_alarm {
   public:
    void raise(const std::string& reason) {
        {
            const std::lock_guard guard(mutex_);
            reason_ = reason;
        }
        ::kill(::getpid(), SIGTERM);
    }
    [[nodiscard]] std::string reason() {
        const std::lock_guard guard(mutex_);
        return reason_;
    }

   private:
    std::mutex mutex_;
    std::string reason_;  // empty if there was no error
};

std::string host_name() {
    std::array<char, HOST_NAME_MAX + 1> name{};
    if (gethostname(name.data(), name.size() - 1) != 0)
        throw failure("--name: required because the host name is unavailable");
    return name.data();
}

/// Nodes that differ in any of these names never share their data.
std::string usual_directory(const application& app, const node_arguments& args) {
    std::string path = "partita.data";
    for (const std::string& each : {args.security.cluster, app.name, args.setup.name}) {
        // A name may have any printable characters.
        const bool is_plain = each.find('/') == std::string::npos && !each.starts_with('.');
        path += "/" + (is_plain ? each : std::to_string(name_hash(each)));
    }
    return path;
}

/// Runs until a signal, and drains the node unless its disk has failed.
void operate(socket_node& here, node_host& host, node_watch& watch, disk_alarm& disk,
             const discovery_starter& discovery, const node_arguments& args) {
    std::shared_ptr<void> agent = discovery ? discovery(here) : nullptr;
    thread_monitor threads(here, watch, args.node.threads);
    const metric_sources sources{here, watch, threads, host.is_recording};
    std::optional<metrics_server> metrics;
    if (args.metrics) metrics.emplace(*args.metrics, sources);
    await_end(end_signals(), sources, args.health);
    agent.reset();
    if (disk.reason().empty()) drain(here, host, args);
}

int run_node(const session& invocation, node_arguments args) {
    if (args.setup.name.empty()) args.setup.name = host_name();
    const std::string& name = args.setup.name;
    const application app = *value_or_throw(find_application(invocation, args.setup.application));
    args.setup.application = app.name;
    if (args.node.storage_directory.empty())
        args.node.storage_directory = usual_directory(app, args);
    node_host host(app, args);
    disk_alarm disk;
    socket_node_options options = options_in(app, args, host.hosted);
    options.disk_failed = [&disk](const std::string& reason) { disk.raise(reason); };
    if (args.discovery && invocation.discovery == nullptr)
        throw failure("--discover: this program must link partita::cli, not partita::main");
    const discovery_starter discovery =
        args.discovery ? invocation.discovery(*args.discovery) : nullptr;
    node_watch watch(args.node.threads, args.trace.has_value(), args.metrics || args.health);
    options.events = &watch;
    options.log = complain;
    host.attach(options, args);

    raise_open_file_limit();
    // Tools send SIGHUP after they have renewed certificates or rotated logs.
    ::signal(SIGHUP, SIG_IGN);
    const sigset_t signals = end_signals();
    pthread_sigmask(SIG_BLOCK, &signals, nullptr);  // before there are threads
    auto here = value_or_throw(socket_node::open(options, [&](node& local) { host.start(local); }));
    print(name + " listening on " + here->self().address + "\n");
    finish_output();
    operate(*here, host, watch, disk, discovery, args);
    const bool is_disk_ok = disk.reason().empty();

    // A thread cannot be cancelled, so only the end of the process ends one that blocks.
    constexpr duration closing_max = 2s;
    const auto closing = std::async(std::launch::async, [&here] { here.reset(); });
    const bool has_ended = closing.wait_for(closing_max) == std::future_status::ready;
    if (has_ended) host.finish();
    if (!has_ended) complain(name + ": exiting while a handler or offloaded work is blocked");
    if (args.trace) write_file(*args.trace, watch.text());
    if (!has_ended) ::_exit(is_disk_ok ? exit_code::holds : exit_code::bad_input);
    if (!is_disk_ok) throw failure(name + " stopped after a disk error: " + disk.reason());
    return exit_code::holds;
}

void declare(declaration& parser, node_arguments& args) {
    parser.word({"--app", "APP", "An application (see list)", true}, args.setup.application);
    parser.word({"--name", "NAME", "Node name, such as n1 (default: the host name)"},
                args.setup.name);
    parser.word(
        {"--listen", "HOST:PORT", "Listen address; port 0 picks any (default: 127.0.0.1:0)"},
        args.node.listen);
    parser.word(
        {"--advertise", "HOST:PORT", "Address that peers connect to, if it differs from --listen"},
        args.node.advertise);
    parser.word(
        {"--overlay", "KIND",
         "full-mesh (the default), client-server:server or :client, static, hyparview, cyclon, "
         "scamp, ..., with options: hyparview:active=4"},
        args.setup.overlay);
    parser.words({"--join", "HOST:PORT", "A node to join; may be repeated"}, args.setup.contacts);
    parser.word({"--discover", "SOURCE",
                 "Where to find nodes to join: list:HOST:PORT,..., dns:a:NAME:PORT, dns:srv:NAME, "
                 "kubernetes:LABELS:PORT, marathon:/APP@URL"},
                args.discovery);
    args.security.declare(parser);
    parser.number({"--threads", "N", "Number of threads, 1 to 64 (default: 1)"}, {1, 64},
                  args.node.threads);
    parser.duration(
        {"--busy-poll", "DURATION",
         "How long a thread polls for work before it sleeps (default: 50us); 0s disables polling"},
        {0ns, 1s}, args.node.busy_poll);
    parser.word({"--data", "DIR", "Storage directory (default: partita.data/CLUSTER/APP/NAME)"},
                args.node.storage_directory);
    parser.words({"--parallelism", "CHANNEL=N",
                  "Connections to each peer for a channel, 1 to 64; may be repeated"},
                 args.parallelism);
    parser.number({"--connections-max", "N", "Maximum accepted connections"}, {1, 1'000'000},
                  args.node.limits.connections_max);
    parser.number({"--frame-bytes-max", "N", "Maximum bytes per message"}, {1024, 1u << 30},
                  args.node.limits.frame_bytes_max);
    parser.number({"--queue-bytes-max", "N", "Maximum queued bytes per connection"},
                  {1024, std::uint64_t{1} << 40}, args.node.limits.queue_bytes_max);
    parser.output({"--trace", "FILE", "Write the trace to FILE when the node stops"}, args.trace);
    parser.path({"--record", "FILE", "Record the node as it runs, for replay and why"},
                args.record);
    parser.number({"--record-bytes-max", "N", "Maximum bytes of the recording (default: 67108864)"},
                  {4096, tape_bytes_max}, args.record_bytes_max);
    parser.word(
        {"--metrics", "HOST:PORT", "Serve metrics for Prometheus at http://HOST:PORT/metrics"},
        args.metrics);
    parser.duration(
        {"--health", "DURATION", "Print a health line to standard error at this interval"},
        {1s, 24h}, args.health);
    parser.duration({"--drain", "DURATION",
                     "Time allowed at shutdown for running commands, supervisors and queued "
                     "messages (default: 5s)"},
                    {0ns, 1h}, args.drain);
    parser.number(
        {"--first", "N", "Wait for the first N nodes and pass their names to the application"},
        {1, 1'000}, args.setup.first);
    parser.words(
        {"PARAM", "",
         "Parameters of the application, NAME=VALUE; nodes=kv-0,kv-1,kv-2 names its nodes"},
        args.setup.parameters);
}

}  // namespace

void add_node(declaration& parser, session& invocation) {
    declaration command =
        parser.sub("node", "Run one node of an application on real sockets, until SIGTERM",
                   "--app lampson-2pc --name n1 --listen 127.0.0.1:9001");
    auto& args = command.runs<node_arguments>(invocation, run_node);
    declare(command, args);
}

}  // namespace partita::cli
