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

#include <partita/options/files.hpp>
#include <partita/options/security_arguments.hpp>
#include <partita/options/trial_options.hpp>
#include <partita/report/failure.hpp>
#include <partita/report/terminal.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/deployment.hpp>
#include <partita/trials/founding.hpp>

#include <partita/nodes/asking.hpp>
#include <partita/nodes/node_watch.hpp>
#include "commands.hpp"

namespace partita::cli {
namespace {

struct node_arguments {
    std::string application;
    std::string name;
    std::string listen = "127.0.0.1:0";
    std::string advertise;
    std::string overlay = "full-mesh";
    std::vector<std::string> contacts;
    std::optional<std::string> discovery;
    security_arguments security;
    std::uint64_t threads = 1;
    std::optional<std::chrono::nanoseconds> busy_poll;
    std::string data;
    std::vector<std::string> parallelism;
    std::optional<std::uint64_t> connections_max;
    std::optional<std::uint64_t> frame_bytes_max;
    std::optional<std::uint64_t> queue_bytes_max;
    std::optional<std::string> trace;
    std::optional<std::string> metrics;
    std::optional<std::chrono::nanoseconds> health;
    std::optional<std::chrono::nanoseconds> drain;
    std::optional<std::uint64_t> first;
    std::vector<std::string> parameters;
};

template <typename T>
T fine(tl::expected<T, std::string> from) {
    if (!from) throw failure(from.error());
    return std::move(*from);
}

// ---- what the flags come to --------------------------------------------------------------------

/// Changes how many connections a channel has, declared or not.
void take_parallelism(const std::string& text, std::vector<channel_options>& channels) {
    const std::size_t sign = text.find('=');
    const auto count =
        parse_number<std::uint64_t>(sign == std::string::npos ? "" : text.substr(sign + 1), 1, 64);
    if (!count) {
        throw failure("--parallelism " + text + ": expected CHANNEL=N, N a number from 1 to 64");
    }
    const std::string name = text.substr(0, sign);
    auto place = std::find_if(channels.begin(), channels.end(),
                              [&](const channel_options& each) { return each.name == name; });
    if (place == channels.end()) {
        place = channels.emplace(channels.end());
        place->name = name;
    }
    place->parallelism = static_cast<std::uint32_t>(*count);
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

overlay_options overlay_in(const application& application, const node_arguments& given) {
    overlay_options made = fine(parse_overlay(given.overlay, application.overlays));
    if (row_of(made).takes_all) {
        throw failure("--overlay " + given.overlay +
                      ": expected one that can be joined; this one needs the names of all members");
    }
    for (const std::string& each : given.contacts) {
        if (const auto read = parse_address(each); !read) throw failure("--join: " + read.error());
        made.contacts.push_back(contact_at(each));
    }
    const peer_spec self{node_id(given.name), given.name, {}, {}};
    if (given.first && !make_overlay(made, self, 1)->knows_all())
        throw failure("--first: expected an overlay where each node knows all, such as full-mesh");
    return made;
}

socket_node_options options_in(const application& application, const node_arguments& given,
                               const overlay_options& overlay) {
    socket_node_options made;
    made.channels = application.channels;
    made.name = given.name;
    made.cluster = given.security.cluster;
    made.listen = given.listen;
    made.advertise = given.advertise;
    if (!given.contacts.empty()) made.towards = given.contacts.front();
    made.role = role_text(overlay);
    for (const std::string& each : given.parallelism) take_parallelism(each, made.channels);
    made.overlay_with = [overlay](const peer_spec& self, std::uint64_t incarnation) {
        return make_overlay(overlay, self, incarnation);
    };
    made.threads = given.threads;
    if (given.busy_poll) made.busy_poll = *given.busy_poll;
    made.security = given.security.read();
    made.storage_directory = given.data;
    if (given.connections_max) made.limits.connections_max = *given.connections_max;
    if (given.frame_bytes_max) made.limits.frame_bytes_max = *given.frame_bytes_max;
    if (given.queue_bytes_max) made.limits.queue_bytes_max = *given.queue_bytes_max;
    return made;
}

// ---- what is told while it runs ----------------------------------------------------------------

/// Says on standard error who comes and goes.
class newsreader {
   public:
    using accepts = messages<node_up, node_down, member_joined, member_left>;
    explicit newsreader(node& here) : here_(&here) {}
    void on_start(context& self) { self.monitor_nodes(); }
    void on_message(context& self, const node_up& it) { say(self, it.node.name() + " up"); }
    void on_message(context& self, const node_down& it) {
        say(self, it.node.name() + " down: " + it.reason);
    }
    void on_message(context& self, const member_joined& it) {
        say(self, it.node.name() + (knows_all() ? " joined" : " is to be a neighbour"));
    }
    void on_message(context& self, const member_left& it) {
        say(self, it.node.name() + (knows_all() ? " left" : " is to be a neighbour no longer"));
    }

   private:
    /// Where a node knows some, whom it wants as neighbours says nothing about who belongs.
    [[nodiscard]] bool knows_all() const { return here_->overlay().knows_all(); }
    static void say(const context& self, const std::string& what) {
        complain(self.self().node.name() + ": " + what);
    }

    node* here_;
};

/// Starts the application, at once or when it is known who its first nodes are.
class starter {
   public:
    starter(const application& of, const node_arguments& given)
        : of_(of), first_(given.first), values_(values_in(given.parameters)) {
        if (!first_) {
            const settings parameters = need(deployed_settings_of(of, values_));
            set_status({parameters, naming_problem(given.name, parameters)});
            return;
        }
        const std::string flag = "--first " + std::to_string(*first_) + ": ";
        if (values_.contains("nodes")) throw failure(flag + "nodes=... says who they are");
        if (given.data.empty())
            throw failure(flag + "expected --data DIR, too: no node may forget whom it has chosen");
        parameter_values counted = values_;
        counted["nodes"] = std::to_string(*first_);
        set_status({need(deployed_settings_of(of, counted)),
                    of.name + " waits until the first " + counted["nodes"] +
                        " nodes have met (--join, --discover)"});
    }

    [[nodiscard]] std::shared_ptr<const application_status> status() {
        const std::lock_guard guard(mutex_);
        return status_;
    }

    void start(node& here) {
        if (!of_.start) return;
        const std::string name = here.id().name();
        if (!first_ && !status()->obstacle.empty()) complain(name + ": " + status()->obstacle);
        if (!first_) return of_.start(here, status()->parameters);
        here.spawn<founder>(
            "partita.founder",
            founding_options{*first_,
                             [this, &here, name](const std::vector<std::string>& names) {
                                 complain(name + ": the first nodes are " + joined(names));
                                 parameter_values known = values_;
                                 known["nodes"] = joined(names, ",");
                                 set_status({need(deployed_settings_of(of_, known)), ""});
                                 of_.start(here, status()->parameters);
                             },
                             [name](const std::string& why) { complain(name + ": " + why); }});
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
            std::ranges::count(of_.parameters, "members", &parameter::name) != 0 &&
            parameters.is("members", "overlay");
        const std::vector<node_id> nodes = nodes_of(parameters);
        if (follows_overlay || !parse_number(parameters.value("nodes")) ||
            std::ranges::count(nodes, node_id(name)) != 0)
            return {};
        return of_.name + " waits for the nodes " + joined_names(nodes, &node_id::name) +
               ", and this one is " + name + ": start each node with nodes=" + name +
               ",... or with --first " + parameters.value("nodes") + " --data DIR";
    }

    const application& of_;
    std::optional<std::uint64_t> first_;
    parameter_values values_;
    std::mutex mutex_;
    std::shared_ptr<const application_status> status_;
};

// ---- its life ----------------------------------------------------------------------------------

/// Each peer takes some, and the usual soft limit is for programs that use select().
void open_as_many_files_as_may_be() {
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

/// Until one of the signals; says meanwhile how the node is, if that is wanted.
void await_end(const sigset_t& signals, socket_node& here, node_watch& seen,
               std::optional<duration> every) {
    health_line health;
    const duration pause = every.value_or(std::chrono::hours(24));
    timespec most{};
    most.tv_sec = std::chrono::duration_cast<std::chrono::seconds>(pause).count();
    most.tv_nsec = (pause % std::chrono::seconds(1)).count();
    for (;;) {
        if (sigtimedwait(&signals, nullptr, &most) > 0) return;
        if (errno == EAGAIN && every)
            complain(here.self().name + ": " + health.next(here, seen, pause));
    }
}

/// Commands that run are answered, new ones refused, and what still waits to be sent leaves before
/// the node does.
void drain(socket_node& here, open_commands& open, duration most) {
    const time_point until = steady_now() + most;
    const auto wait_while = [until](const auto& holds) {
        while (steady_now() < until && holds())
            std::this_thread::sleep_for(std::chrono::milliseconds(10));
    };
    open.take_no_more();
    wait_while([&] { return open.count() != 0; });
    // Commands are on their way from guests who were just answered: they are to hear that this one
    // takes no more, and not to wonder whether it was run.
    const time_point heard = steady_now() + std::chrono::milliseconds(250);
    wait_while([heard] { return steady_now() < heard; });
    wait_while([&] { return here.count().queued_bytes != 0; });
}

/// Ends the node when its disk refuses: actors die of that, and whoever runs it is to notice.
class disk_alarm {
   public:
    void raise(const std::string& why) {
        {
            const std::lock_guard guard(mutex_);
            why_ = why;
        }
        ::kill(::getpid(), SIGTERM);
    }
    [[nodiscard]] std::string why() {
        const std::lock_guard guard(mutex_);
        return why_;
    }

   private:
    std::mutex mutex_;
    std::string why_;  // empty: all is well
};

std::string name_of_this_host() {
    std::array<char, HOST_NAME_MAX + 1> name{};
    if (gethostname(name.data(), name.size() - 1) != 0)
        throw failure("--name: expected one, as this host has none");
    return name.data();
}

int be_node(const session& in, node_arguments given) {
    if (given.name.empty()) given.name = name_of_this_host();
    const application of = *need(find_application(in, given.application));
    starter begins(of, given);
    const overlay_options overlay = overlay_in(of, given);
    open_commands open;
    disk_alarm disk;
    socket_node_options options = options_in(of, given, overlay);
    options.serve = command_service(of, open, [&begins] { return begins.status(); });
    options.disk_failed = [&disk](const std::string& why) { disk.raise(why); };
    if (given.discovery && in.discovery == nullptr)
        throw failure("--discover: this program must link partita::cli, not partita::main");
    const discovery_starter discovery = given.discovery ? in.discovery(*given.discovery) : nullptr;
    if (given.trace) write_file(*given.trace, "");
    node_watch seen(given.trace.has_value(), given.metrics || given.health);
    options.events = &seen;
    options.log = complain;

    open_as_many_files_as_may_be();
    const sigset_t signals = end_signals();
    pthread_sigmask(SIG_BLOCK, &signals, nullptr);  // before there are threads
    auto here = fine(socket_node::open(options, [&](node& fresh) {
        know_overlays(fresh, of.overlays);
        begins.start(fresh);
        fresh.spawn<newsreader>("", fresh);
        tell_what_it_sees(fresh);
    }));
    print(given.name + " listening on " + here->self().address + "\n");
    finish_output();
    std::shared_ptr<void> agent = discovery ? discovery(*here) : nullptr;
    std::optional<metrics_server> metrics;
    if (given.metrics) metrics.emplace(*given.metrics, *here, seen);
    await_end(signals, *here, seen, given.health);
    agent.reset();
    const bool is_well = disk.why().empty();
    if (is_well) drain(*here, open, given.drain.value_or(std::chrono::seconds(5)));
    metrics.reset();
    here.reset();
    if (given.trace) write_file(*given.trace, seen.text());
    if (!is_well) throw failure(given.name + " ends: its disk refused: " + disk.why());
    return exit_code::holds;
}

void declare(declaration& to, node_arguments& into) {
    using namespace std::chrono_literals;
    to.word({"--app", "APP", "An application (see list)", true}, into.application);
    to.word({"--name", "NAME", "Of this node: n1 (the name of this host)"}, into.name);
    to.word({"--listen", "HOST:PORT", "Where others connect to it; port 0: any (127.0.0.1:0)"},
            into.listen);
    to.word({"--advertise", "HOST:PORT", "What others dial, if that is not where it listens"},
            into.advertise);
    to.word({"--overlay", "KIND",
             "full-mesh (the default), client-server:server or :client, static, hyparview, cyclon, "
             "scamp, ..., with options: hyparview:active=4"},
            into.overlay);
    to.words({"--join", "HOST:PORT", "A node to join; may be repeated"}, into.contacts);
    to.word({"--discover", "SOURCE",
             "Where to find nodes to join: list:HOST:PORT,..., dns:a:NAME:PORT, dns:srv:NAME, "
             "kubernetes:LABELS:PORT, marathon:/APP@URL"},
            into.discovery);
    into.security.declare(to);
    to.number({"--threads", "N", "1 to 64 (1)"}, {1, 64}, into.threads);
    to.duration({"--busy-poll", "DURATION",
                 "How long a thread asks for work before it sleeps (50us); 0: not at all"},
                0ns, 1s, into.busy_poll);
    to.word({"--data", "DIR", "Where its storage is kept; none: in memory"}, into.data);
    to.words({"--parallelism", "CHANNEL=N",
              "Connections to each peer for a channel, 1 to 64; may be repeated"},
             into.parallelism);
    to.number({"--connections-max", "N", "Connections accepted"}, {1, 1'000'000},
              into.connections_max);
    to.number({"--frame-bytes-max", "N", "Bytes of one message"}, {1024, 1u << 30},
              into.frame_bytes_max);
    to.number({"--queue-bytes-max", "N", "Bytes that wait for one connection"},
              {1024, std::uint64_t{1} << 40}, into.queue_bytes_max);
    to.word({"--trace", "FILE", "Where to write all that happened, when the node ends"},
            into.trace);
    to.word({"--metrics", "HOST:PORT", "Serve metrics for Prometheus at http://HOST:PORT/metrics"},
            into.metrics);
    to.duration({"--health", "DURATION", "Say on standard error how it is, that often"}, 1s, 24h,
                into.health);
    to.duration(
        {"--drain", "DURATION",
         "When it is to end, how long commands that run, and what waits to be sent, may take (5s)"},
        0ns, 1h, into.drain);
    to.number({"--first", "N",
               "Waits for the first N nodes, whoever they are, and tells the application"},
              {1, 1'000}, into.first);
    to.words({"PARAM", "",
              "Parameters of the application, NAME=VALUE; nodes=kv-0,kv-1,kv-2 names its nodes"},
             into.parameters);
}

}  // namespace

void add_node(declaration& to, session& in) {
    const auto given = std::make_shared<node_arguments>();
    declaration command =
        to.sub("node", "Run one node of an application on real sockets, until SIGTERM",
               in.program + " node --app lampson-2pc --name n1 --listen 127.0.0.1:9001");
    declare(command, *given);
    command.chosen([&in, given] { in.chosen = [&in, given] { return be_node(in, *given); }; });
}

}  // namespace partita::cli
