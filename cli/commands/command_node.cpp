#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <climits>
#include <cstdio>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>

#include <partita/runtime/address.hpp>
#include <partita/runtime/overlay_change.hpp>
#include <partita/runtime/socket_node.hpp>

#include <cli/nodes/security_arguments.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <engine/replaying/files.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/deployment.hpp>
#include <partita/trials/founding.hpp>

#include <cli/nodes/asking.hpp>
#include <cli/nodes/node_watch.hpp>
#include "commands.hpp"

namespace partita::cli {
namespace {

struct node_arguments {
    std::string application;
    socket_node_options node;  ///< options_in() adds what no single flag sets
    std::string overlay = "full-mesh";
    std::vector<std::string> contacts;
    std::optional<std::string> discovery;
    security_arguments security;
    std::vector<std::string> parallelism;
    std::optional<std::string> trace;
    std::optional<std::string> metrics;
    std::optional<std::chrono::nanoseconds> health;
    duration drain = 5s;
    std::optional<std::uint64_t> first;
    std::vector<std::string> parameters;
};

// ---- options -----------------------------------------------------------------------------------

/// Changes how many connections a channel has, declared or not.
void take_parallelism(const std::string& text, std::vector<channel_options>& channels) {
    const std::size_t sign = text.find('=');
    const auto count =
        parse_number<std::uint32_t>(sign == std::string::npos ? "" : text.substr(sign + 1), 1, 64);
    if (!count) {
        throw failure("--parallelism " + text + ": expected CHANNEL=N, N a number from 1 to 64");
    }
    const std::string name = text.substr(0, sign);
    auto it = std::ranges::find(channels, name, &channel_options::name);
    if (it == channels.end()) it = channels.emplace(it);
    it->name = name;
    it->parallelism = *count;
}

using parameter_values = std::map<std::string, std::string>;

parameter_values values_in(const std::vector<std::string>& parameters) {
    parameter_values values;
    for (const std::string& each : parameters) {
        const std::size_t sign = each.find('=');
        if (sign == 0 || sign == std::string::npos) {
            throw failure("'" + each + "': expected PARAM=VALUE");
        }
        values[each.substr(0, sign)] = each.substr(sign + 1);
    }
    return values;
}

overlay_options overlay_in(const application& application, const node_arguments& args) {
    overlay_options options = value_or_throw(parse_overlay(args.overlay, application.overlays));
    if (row_of(options).takes_all) {
        throw failure("--overlay " + args.overlay +
                      ": expected an overlay that can be joined; this one needs all member names");
    }
    for (const std::string& each : args.contacts) {
        if (const auto read = parse_address(each); !read) throw failure("--join: " + read.error());
        options.contacts.push_back(contact_at(each));
    }
    const peer_spec self{node_id(args.node.name), args.node.name, {}, {}};
    if (args.first && !make_overlay(options, self, 1)->knows_all())
        throw failure("--first: expected an overlay with full membership, such as full-mesh");
    return options;
}

socket_node_options options_in(const application& application, const node_arguments& args,
                               const overlay_options& overlay) {
    socket_node_options options = args.node;
    options.channels = application.channels;
    options.cluster = args.security.cluster;
    if (!args.contacts.empty()) options.towards = args.contacts.front();
    options.role = role_text(overlay);
    for (const std::string& each : args.parallelism) take_parallelism(each, options.channels);
    options.overlay_with = [overlay](const peer_spec& self, std::uint64_t incarnation) {
        return make_overlay(overlay, self, incarnation);
    };
    options.security = args.security.read();
    return options;
}

// ---- logging and startup -----------------------------------------------------------------------

/// Logs connection and membership changes to standard error.
class membership_logger {
   public:
    using accepts = messages<node_up, node_down, member_joined, member_left>;
    explicit membership_logger(node& here) : here_(&here) {}
    void on_start(context& self) { self.monitor_nodes(); }
    void on_message(context& self, const node_up& event) { log(self, event.node.name() + " up"); }
    void on_message(context& self, const node_down& event) {
        log(self, event.node.name() + " down: " + event.reason);
    }
    void on_message(context& self, const member_joined& event) {
        log(self, event.node.name() + (knows_all() ? " joined" : " added as a neighbour"));
    }
    void on_message(context& self, const member_left& event) {
        log(self, event.node.name() + (knows_all() ? " left" : " removed as a neighbour"));
    }

   private:
    /// With partial views, the events concern neighbours, not membership.
    [[nodiscard]] bool knows_all() const { return here_->overlay().knows_all(); }
    static void log(const context& self, const std::string& message) {
        complain(self.self().node.name() + ": " + message);
    }

    node* here_;
};

/// Starts the application, immediately or once its first nodes are known.
class starter {
   public:
    starter(const application& app, const node_arguments& args)
        : app_(app), first_(args.first), values_(values_in(args.parameters)) {
        if (!first_) {
            const settings parameters = value_or_throw(deployed_settings_of(app, values_));
            set_status({parameters, naming_problem(args.node.name, parameters)});
            return;
        }
        const std::string flag = "--first " + std::to_string(*first_) + ": ";
        if (values_.contains("nodes")) throw failure(flag + "cannot be combined with nodes=NAMES");
        parameter_values counted = values_;
        counted["nodes"] = std::to_string(*first_);
        set_status({value_or_throw(deployed_settings_of(app, counted)),
                    app.name + " waits until the first " + counted["nodes"] +
                        " nodes are connected (--join, --discover)"});
    }

    [[nodiscard]] std::shared_ptr<const application_status> status() {
        const std::lock_guard guard(mutex_);
        return status_;
    }

    void start(node& here) {
        if (!app_.start) return;
        const std::string name = here.id().name();
        if (!first_ && !status()->obstacle.empty()) complain(name + ": " + status()->obstacle);
        if (!first_) return app_.start(here, status()->parameters);
        here.spawn<founder>(
            "partita.founder",
            founding_options{
                *first_,
                [this, &here, name](const std::vector<std::string>& names) {
                    complain(name + ": the first nodes are " + joined(names));
                    parameter_values values = values_;
                    values["nodes"] = joined(names, ",");
                    set_status({value_or_throw(deployed_settings_of(app_, values)), ""});
                    app_.start(here, status()->parameters);
                },
                [name](const std::string& reason) { complain(name + ": " + reason); }});
    }

   private:
    void set_status(application_status status) {
        const std::lock_guard guard(mutex_);
        status_ = std::make_shared<const application_status>(std::move(status));
    }
    /// Without names, the application uses n1 to nN.
    [[nodiscard]] std::string naming_problem(const std::string& name,
                                             const settings& parameters) const {
        const bool follows_overlay =
            std::ranges::count(app_.parameters, "members", &parameter::name) != 0 &&
            parameters.is("members", "overlay");
        const std::vector<node_id> nodes = nodes_of(parameters);
        if (follows_overlay || !parse_number(parameters.value("nodes")) ||
            std::ranges::count(nodes, node_id(name)) != 0)
            return {};
        return app_.name + " waits for the nodes " + joined_names(nodes, &node_id::name) +
               ", but this node is " + name + ": start each node with nodes=" + name +
               ",... or with --first " + parameters.value("nodes");
    }

    const application& app_;
    std::optional<std::uint64_t> first_;
    parameter_values values_;
    std::mutex mutex_;
    std::shared_ptr<const application_status> status_;
};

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
void await_end(const sigset_t& signals, socket_node& here, node_watch& watch,
               std::optional<duration> interval) {
    health_line health;
    const duration pause = interval.value_or(std::chrono::hours(24));
    timespec timeout{};
    timeout.tv_sec = std::chrono::duration_cast<std::chrono::seconds>(pause).count();
    timeout.tv_nsec = (pause % std::chrono::seconds(1)).count();
    for (;;) {
        if (sigtimedwait(&signals, nullptr, &timeout) > 0) return;
        if (errno == EAGAIN && interval)
            complain(here.self().name + ": " + health.next(here, watch, pause));
    }
}

/// Refuses new commands, then waits for running commands and queued messages.
void drain(socket_node& here, open_commands& open, duration time_max) {
    const time_point deadline = steady_now() + time_max;
    const auto wait_while = [deadline](const auto& holds) {
        while (steady_now() < deadline && holds()) std::this_thread::sleep_for(10ms);
    };
    open.close();
    wait_while([&] { return open.count() != 0; });
    // Clients that were just answered may have another command in flight. Give them a definite
    // refusal instead of an unknown outcome.
    const time_point grace_end = steady_now() + 250ms;
    wait_while([grace_end] { return steady_now() < grace_end; });
    wait_while([&] { return here.count().queued_bytes != 0; });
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
    for (const std::string& each : {args.security.cluster, app.name, args.node.name}) {
        // A name may have any printable characters.
        const bool is_plain = each.find('/') == std::string::npos && !each.starts_with('.');
        path += "/" + (is_plain ? each : std::to_string(name_hash(each)));
    }
    return path;
}

int run_node(const session& invocation, node_arguments args) {
    if (args.node.name.empty()) args.node.name = host_name();
    const application app = *value_or_throw(find_application(invocation, args.application));
    if (args.node.storage_directory.empty())
        args.node.storage_directory = usual_directory(app, args);
    starter launcher(app, args);
    const overlay_options overlay = overlay_in(app, args);
    open_commands open;
    disk_alarm disk;
    socket_node_options options = options_in(app, args, overlay);
    options.serve = command_service(app, open, [&launcher] { return launcher.status(); });
    options.disk_failed = [&disk](const std::string& reason) { disk.raise(reason); };
    if (args.discovery && invocation.discovery == nullptr)
        throw failure("--discover: this program must link partita::cli, not partita::main");
    const discovery_starter discovery =
        args.discovery ? invocation.discovery(*args.discovery) : nullptr;
    node_watch watch(args.trace.has_value(), args.metrics || args.health);
    options.events = &watch;
    options.log = complain;

    raise_open_file_limit();
    const sigset_t signals = end_signals();
    pthread_sigmask(SIG_BLOCK, &signals, nullptr);  // before there are threads
    auto here = value_or_throw(socket_node::open(options, [&](node& local) {
        know_overlays(local, app.overlays);
        launcher.start(local);
        local.spawn<membership_logger>("", local);
        spawn_view_reporter(local);
    }));
    print(args.node.name + " listening on " + here->self().address + "\n");
    finish_output();
    std::shared_ptr<void> agent = discovery ? discovery(*here) : nullptr;
    std::optional<metrics_server> metrics;
    if (args.metrics) metrics.emplace(*args.metrics, *here, watch);
    await_end(signals, *here, watch, args.health);
    agent.reset();
    const bool is_disk_ok = disk.reason().empty();
    if (is_disk_ok) drain(*here, open, args.drain);
    metrics.reset();
    here.reset();
    if (args.trace) write_file(*args.trace, watch.text());
    if (!is_disk_ok)
        throw failure(args.node.name + " stopped after a disk error: " + disk.reason());
    return exit_code::holds;
}

void declare(declaration& parser, node_arguments& args) {
    parser.word({"--app", "APP", "An application (see list)", true}, args.application);
    parser.word({"--name", "NAME", "Node name, such as n1 (default: the host name)"},
                args.node.name);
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
        args.overlay);
    parser.words({"--join", "HOST:PORT", "A node to join; may be repeated"}, args.contacts);
    parser.word({"--discover", "SOURCE",
                 "Where to find nodes to join: list:HOST:PORT,..., dns:a:NAME:PORT, dns:srv:NAME, "
                 "kubernetes:LABELS:PORT, marathon:/APP@URL"},
                args.discovery);
    args.security.declare(parser);
    parser.number({"--threads", "N", "Number of threads, 1 to 64 (default: 1)"}, {1, 64},
                  args.node.threads);
    parser.duration(
        {"--busy-poll", "DURATION",
         "How long a thread polls for work before it sleeps (default: 50us); 0 disables polling"},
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
    parser.word(
        {"--metrics", "HOST:PORT", "Serve metrics for Prometheus at http://HOST:PORT/metrics"},
        args.metrics);
    parser.duration(
        {"--health", "DURATION", "Print a health line to standard error at this interval"},
        {1s, 24h}, args.health);
    parser.duration(
        {"--drain", "DURATION",
         "Time allowed at shutdown for running commands and queued messages (default: 5s)"},
        {0ns, 1h}, args.drain);
    parser.number(
        {"--first", "N", "Wait for the first N nodes and pass their names to the application"},
        {1, 1'000}, args.first);
    parser.words(
        {"PARAM", "",
         "Parameters of the application, NAME=VALUE; nodes=kv-0,kv-1,kv-2 names its nodes"},
        args.parameters);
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
