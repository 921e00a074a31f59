#include <partita/applications/processes.hpp>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include <partita/partita.hpp>
#include <partita/processes/process_actor.hpp>
#include <partita/text/encoding.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/shell_words.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/clients.hpp>
#include <partita/trials/live_trial.hpp>
#include <partita/trials/printed_history.hpp>

namespace partita {
namespace detail {
namespace {

// ---- the cluster file --------------------------------------------------------------------------

enum class process_role { server, client, final_client };

struct cluster_process {
    process_role role = process_role::server;
    network_host host;
    partita::program program;
};

struct cluster_file {
    std::vector<cluster_process> processes;
    const history_checker* checker = nullptr;  ///< null: only exit codes count

    [[nodiscard]] std::vector<node_id> nodes_with(process_role role) const {
        std::vector<node_id> nodes;
        for (const cluster_process& each : processes) {
            if (each.role == role) nodes.push_back(each.host.node);
        }
        return nodes;
    }
};

using word_list = std::vector<std::string>;

auto bad_input(std::string message) { return fail(error_code::bad_input, std::move(message)); }

result<void> set_checker(cluster_file& cluster, const word_list& words) {
    if (cluster.checker != nullptr) return bad_input("a second check: expected one");
    for (const history_checker& each : history_checkers()) {
        const std::string name = lower_case(shell_line(words));
        if (name != each.model && name != each.model + " " + each.consistency) continue;
        cluster.checker = &each;
        return {};
    }
    return bad_input("unknown check " + shown(shell_line(words)) +
                     ": expected MODEL [CONSISTENCY] from `check --list`");
}

result<void> add_process(cluster_file& cluster, process_role role, std::string name,
                         const program& target) {
    constexpr std::size_t processes_max = 254;
    if (cluster.processes.size() == processes_max) return bad_input("more than 254 programs");
    const std::size_t servers = cluster.nodes_with(process_role::server).size();
    const node_id id(role == process_role::server
                         ? "n" + std::to_string(servers + 1)
                         : "c" + std::to_string(cluster.processes.size() - servers + 1));
    if (name.empty()) name = id.name();
    if (name.size() > 63 || name == "localhost" || name[0] < 'a' ||
        name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") != std::string::npos)
        return bad_input("found " + shown(name) + ", expected a host name such as db-1");
    if (std::ranges::any_of(cluster.processes,
                            [&](const auto& it) { return it.host.name == name; }))
        return bad_input("the name " + name + " is used twice");
    cluster.processes.push_back({role, {name, id}, target});
    return check_program(target);
}

result<void> add_line(cluster_file& cluster, const word_list& words, const std::string& directory) {
    const auto colon =
        std::ranges::find_if(words, [](const auto& it) { return it.ends_with(':'); });
    if (colon != words.end()) {
        word_list label(words.begin(), colon + 1);
        label.back().pop_back();
        std::erase(label, "");
        const std::string key = label.empty() || label.size() > 2 ? "" : lower_case(label[0]);
        const std::string name = label.size() == 2 ? lower_case(label[1]) : "";
        const program target{{colon + 1, words.end()}, directory};
        if (key == "node") return add_process(cluster, process_role::server, name, target);
        if (key == "client") return add_process(cluster, process_role::client, name, target);
        if (key == "final") return add_process(cluster, process_role::final_client, name, target);
        if (key == "check" && name.empty()) return set_checker(cluster, target.command);
    }
    return bad_input(
        "found " + shown(shell_line(words)) +
        ", expected `node NAME: COMMAND`, `client: COMMAND`, `final: COMMAND` or `check: MODEL`");
}

/// Also checks that the programs exist. Errors name the line.
result<cluster_file> read_cluster_file(const std::string& path) {
    std::error_code status;
    const std::uintmax_t size = std::filesystem::file_size(original_path(path), status);
    if (status) return bad_input(path + ": " + status.message());
    if (size > 1 << 20) return bad_input(path + ": a cluster file has at most 1 MiB");
    std::ifstream file(original_path(path), std::ios::binary);
    const auto lines =
        decode_text({std::istreambuf_iterator<char>(file), {}}).and_then([&](const auto& it) {
            return shell_words(it.text, path);
        });
    if (!lines) return tl::unexpected(lines.error());
    if (lines->empty() || lower_case(shell_line(lines->front().words)) != "app processes")
        return bad_input(path + ": expected `app processes` as the first line");
    cluster_file cluster;
    const std::string directory = std::filesystem::path(path).parent_path() / ".";
    for (auto line = lines->begin() + 1; line != lines->end(); ++line) {
        if (const auto outcome = add_line(cluster, line->words, directory); !outcome)
            return bad_input(path + ":" + std::to_string(line->number) + ": " +
                             outcome.error().message);
    }
    if (cluster.nodes_with(process_role::server).empty())
        return bad_input(path + ": expected a line `node NAME: COMMAND`");
    return cluster;
}

// ---- the application ---------------------------------------------------------------------------

struct program_start {
    std::string name;
};
struct program_output {
    std::string line;
};
struct program_exit {
    bool is_failure = false;
    std::string description;
};
struct start_final {};
PARTITA_MESSAGE(program_start, name)
PARTITA_MESSAGE(program_output, line)
PARTITA_MESSAGE(program_exit, is_failure, description)
PARTITA_MESSAGE(start_final)

constexpr std::string_view actor_name = "process";
constexpr std::size_t logged_bytes_max = 1'000;

class cluster_actor final : public process_actor {
   public:
    cluster_actor(const cluster_process& process, const history_checker* checker, bool logs)
        : process_actor(process.program),
          name_(process.host.name),
          role_(process.role),
          checker_(checker),
          logs_(logs) {}

    void on_start(context& self) override {
        if (role_ == process_role::server) self.note(program_start{name_});
        if (const auto* const checker = std::exchange(checker_, nullptr))
            self.note(history_check{checker->model, checker->consistency});
        if (role_ != process_role::final_client) process_actor::on_start(self);
    }
    handling on_envelope(context& self, const envelope& message) override {
        if (*message.type != message_type_of<start_final>)
            return process_actor::on_envelope(self, message);
        if (std::exchange(role_, process_role::client) == process_role::final_client)
            on_start(self);
        return handling::handled;
    }

   private:
    void on_line(context& self, output_stream stream, std::string_view line) override {
        if (role_ == process_role::client && stream == output_stream::standard_output) {
            self.note(history_line{std::string(line)});
        } else if (logs_) {
            self.note(program_output{std::string(line)});
        }
    }
    void on_exit(context& self, int status, const std::string& description) override {
        self.note(
            program_exit{status != 0 || role_ == process_role::server, name_ + " " + description});
    }

    std::string name_;
    process_role role_;
    const history_checker* checker_;  // null except on the first client
    bool logs_;
};

cluster_file cluster_of(const settings& parameters) {
    return read_cluster_file(parameters.value("cluster")).value_or(cluster_file{});
}

result<void> check_cluster(const settings& parameters) {
    const std::string& path = parameters.value("cluster");
    if (path == "none") return {};
    const auto cluster = read_cluster_file(path);
    if (!cluster) return tl::unexpected(cluster.error());
    const std::size_t count = cluster->nodes_with(process_role::server).size();
    if (count == parameters.number("nodes")) return {};
    return bad_input(path + " has " + std::to_string(count) + " nodes, not " +
                     parameters.value("nodes"));
}

void start_process(node& here, const settings& parameters) {
    const cluster_file cluster = cluster_of(parameters);
    if (cluster.processes.empty()) throw bound_reached{"no cluster file"};
    for (cluster_process process : cluster.processes) {
        if (process.host.node != here.id()) continue;
        for (const cluster_process& each : cluster.processes)
            process.program.hosts.push_back(each.host);
        process.program.traces_calls = parameters.is("calls", "on");
        const auto* const checker = here.id() == node_id("c1") ? cluster.checker : nullptr;
        here.spawn_behaviour(actor_name, std::make_unique<cluster_actor>(
                                             process, checker, parameters.is("logs", "on")));
    }
}

std::vector<node_id> client_nodes(const settings& parameters) {
    std::vector<node_id> nodes;
    for (const cluster_process& each : cluster_of(parameters).processes) {
        if (each.role != process_role::server) nodes.push_back(each.host.node);
    }
    if (nodes.empty()) nodes.emplace_back("c1");  // runs the commands
    return nodes;
}

response start_final_clients(fiber_context& self, const command&, const settings& parameters) {
    for (const node_id each : cluster_of(parameters).nodes_with(process_role::final_client))
        self.send(actor_id::named(each, actor_name), start_final{});
    return response::ok();
}

void wait_for_clients(live_trial& trial, const cluster_file& cluster, process_role role) {
    constexpr int seconds_max = 600;
    std::vector<node_id> running = cluster.nodes_with(role);
    std::string failure;
    for (int second = 0; second < seconds_max; ++second) {
        trial.take("wait 1s");
        for (const auto& each : trial.trace().notes<program_exit>()) {
            std::erase(running, each.node);
            if (each.value.is_failure && failure.empty()) failure = each.value.description;
        }
        if (running.empty()) return;
    }
    if (!failure.empty())
        throw assertion_failed("client stuck", "a client did not exit after " + failure);
    throw bound_reached{"a client did not exit within 10 minutes"};
}

void finish_clients(live_trial& trial, const settings& parameters) {
    const cluster_file cluster = cluster_of(parameters);
    if (trial.is_disturbed()) trial.take("fault resolve_all");
    wait_for_clients(trial, cluster, process_role::client);
    if (cluster.nodes_with(process_role::final_client).empty()) return;
    // A deviation may have begun a fault in the meantime.
    if (trial.is_disturbed()) trial.take("fault resolve_all");
    trial.take("final");
    wait_for_clients(trial, cluster, process_role::final_client);
}

std::optional<finding> check_exits(const evidence& facts) {
    for (const auto& each : facts.trace.notes<program_exit>()) {
        if (!each.value.is_failure) continue;
        const bool is_server = std::ranges::count(facts.nodes, each.node) != 0;
        return finding{is_server ? "server exited" : "client failed", each.value.description};
    }
    return std::nullopt;
}

std::optional<finding> check_history(const evidence& facts) {
    const history_checker* const checker = cluster_of(facts.settings).checker;
    const auto operations = printed_history(facts.trace);
    if (checker == nullptr && operations && !operations->empty())
        throw bound_reached{"the clients print a history, but the cluster file has no check"};
    if (checker == nullptr) return std::nullopt;
    if (facts.trace.notes<history_line>().empty())
        throw bound_reached{"no client printed an operation"};
    if (operations &&
        std::ranges::count(*operations, response_kind::ok, &client_operation::outcome) == 0)
        throw bound_reached{"no operation of a client succeeded"};
    return finding_of(operations.and_then([&](const auto& it) { return checker->check(it, {}); }));
}

response pass_time(fiber_context& self, const command& request) {
    self.sleep(std::chrono::seconds(request.number(0, 0, 3600)));
    return response::ok();
}

}  // namespace
}  // namespace detail

application process_cluster() {
    using namespace detail;
    application cluster =
        define_application("processes")
            .about("unchanged programs that use TCP, described by a cluster file")
            .nodes({.least = 1, .most = 254, .usual = 3})
            .options({{"cluster", "none", "the cluster file"},
                      {"logs", "off", "show what the programs print", {"off", "on"}},
                      {"calls", "off", "trace every system call", {"off", "on"}}})
            .on_start(start_process)
            .command({.usage = "sleep SECONDS",
                      .about = "lets the clients work",
                      .run = pass_time,
                      .arguments = one_integer(1, 8),
                      .on_node = false})
            .command({.usage = "final",
                      .about = "starts the final clients; every trial ends with it",
                      .run = start_final_clients,
                      .on_node = false})
            .workload({"sleep 5"})
            .commands_most(3)
            .clients_most(1)
            .bounds({.command_max = std::chrono::hours(24),
                     .settle_max = std::chrono::milliseconds(10)})
            .always("exits", "no server exits, and clients exit with code 0", check_exits)
            .always("history", "what the clients print passes the file's check", check_history)
            .tells<program_start>([](const program_start& it) { return "starts " + it.name; })
            .tells<program_output>([](const program_output& it) {
                return "prints " + without_controls(it.line, logged_bytes_max);
            })
            .tells<program_limit>([](const program_limit& it) { return it.text; });
    cluster.outside_nodes = client_nodes;
    cluster.epilogue = finish_clients;
    cluster.check_settings = check_cluster;
    cluster.uncontrolled = uncontrolled_in_programs;
    cluster.runs_programs = true;
    cluster.has_slow_trials = true;
    cluster.usual_faults = [](const settings&) { return declared_faults{}; };
    return cluster;
}

}  // namespace partita
