// The parts that all workloads share: parameters, nodes, final reads and properties.

#include <partita/applications/maelstrom.hpp>

#include <algorithm>
#include <set>
#include <sstream>

#include <partita/applications/program_nodes.hpp>
#include <partita/runtime/node.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/live_trial.hpp>

#include "actors.hpp"
#include "workloads.hpp"

namespace partita::maelstrom {
namespace {

using namespace std::chrono_literals;

std::vector<std::string> words_of_list(const std::string& list) {
    std::vector<std::string> all;
    std::istringstream parts(list.empty() ? list : list + ",");
    for (std::string each; std::getline(parts, each, ',');)
        all.push_back(unescaped(each).value_or(each));
    return all;
}

std::vector<program> programs_of(const settings& config) {
    std::vector<program> programs;
    for (const std::string& file : words_of_list(config.value("bin"))) {
        program& each = programs.emplace_back();
        each.command = words_of_list(config.value("args"));
        each.command.insert(each.command.begin(), file);
        apply_settings(config, each);
    }
    return programs;
}

std::optional<double> availability_of(const settings& config) {
    return config.is("availability", "total")
               ? 1.0
               : parse_number<double>(config.value("availability"), 0, 1);
}

result<void> check_parameters(const settings& config) {
    const auto invalid = [&](const std::string& name, const char* expected) {
        return fail(error_code::bad_input,
                    name + "=" + config.value(name) + ": expected " + expected);
    };
    if (config.is("bin", "")) return invalid("bin", "a program, such as --set bin=./node.py");
    if (!config.is("overlay", "none")) return invalid("overlay", "none");
    if (!availability_of(config)) return invalid("availability", "total, or a number from 0 to 1");
    for (const char* name : {"pace", "recovery"}) {
        const auto time = parse_duration(config.value(name));
        if (!time || *time > 10min) return invalid(name, "a duration of at most 600s");
    }
    for (const program& each : programs_of(config)) {
        if (auto status = check_program(each); !status) return status;
    }
    return {};
}

std::unique_ptr<behaviour> actor_of(const node& host, const settings& config, bool has_topology) {
    const std::vector<node_id> nodes = nodes_of(config);
    const auto index =
        static_cast<std::size_t>(std::ranges::find(nodes, host.id()) - nodes.begin());
    if (index == nodes.size()) return make_service(host.id(), nodes);
    const std::vector<program> programs = programs_of(config);
    return make_node({.program = programs[index % programs.size()],
                      .nodes = nodes,
                      .index = index,
                      .incarnation = host.incarnation(),
                      .first_id = config.number("first-id"),
                      .topology = has_topology ? config.value("topology") : "",
                      .logs_stderr = config.is("stderr", "on")});
}

bool has_succeeded(const operation& request) { return request.response.kind == response_kind::ok; }

void restart_crashed_nodes(live_trial& trial) {
    std::set<node_id> crashed;
    for (const traced_event& each : trial.trace().events()) {
        if (each.kind == event_kind::crash) crashed.insert(each.node);
        if (each.kind == event_kind::restart) crashed.erase(each.node);
    }
    for (const node_id each : crashed) trial.take("fault restart " + each.name());
}

void run_final_reads(const workload& definition, live_trial& trial, const settings& config) {
    const duration recovery = *parse_duration(config.value("recovery"));
    const std::vector<std::string> reads = definition.final_reads(trial.history());
    restart_crashed_nodes(trial);
    trial.take("wait " + partita::to_text(recovery));
    for (const node_id each : nodes_of(config)) {
        const auto read_is_behind = [&] {
            for (const std::string& line : reads) trial.take(each.name() + " " + line);
            return definition.is_behind && definition.is_behind(trial.history(), each);
        };
        if (!read_is_behind()) continue;
        // A deviation may have affected the recovery itself.
        restart_crashed_nodes(trial);
        trial.take("wait " + partita::to_text(2 * recovery));
        if (read_is_behind() && has_succeeded(trial.history().back())) return;
    }
}

std::optional<node_id> first_uninitialised(live_trial& trial, const settings& config) {
    std::vector<node_id> nodes = nodes_of(config);
    for (const auto& each : trial.trace().notes<initialised>()) std::erase(nodes, each.node);
    return nodes.empty() ? std::nullopt : std::optional(nodes.front());
}

/// A program that refuses all requests would satisfy every checker.
void expect_success(live_trial& trial, const settings& config) {
    if (trial.is_disturbed() || !trial.trace().notes<protocol_error>().empty()) return;
    if (first_uninitialised(trial, config)) trial.take("wait 10s");
    if (const auto silent = first_uninitialised(trial, config)) {
        throw assertion_failed("not initialised",
                               silent->name() +
                                   " did not acknowledge init (and topology); a reply needs "
                                   "in_reply_to, a newline and a flush of standard output");
    }
    const history& commands = trial.history();
    const auto ending = [](const operation& request) {
        return "there was no fault, but '" + to_text(request.command) + "' ended with " +
               to_text(request.response);
    };
    if (!commands.empty() && std::ranges::none_of(commands, has_succeeded))
        throw assertion_failed("no request succeeded", ending(commands.back()));
    for (const operation& each : commands) {
        if (each.response.value == "not-supported" || each.response.value == "malformed-request")
            throw assertion_failed("request refused", ending(each));
    }
}

std::optional<finding> check_protocol(const evidence& facts) {
    const auto errors = facts.trace.notes<protocol_error>();
    if (errors.empty()) return std::nullopt;
    return finding{errors[0].value.kind, errors[0].node.name() + " " + errors[0].value.text};
}

/// With --property, nothing else would report programs that fail before any request succeeds.
property unless_broken(property safety) {
    safety.check = [check = safety.check](const evidence& facts) {
        if (std::ranges::none_of(facts.history, has_succeeded) && check_protocol(facts))
            throw bound_reached{"a program violates the protocol, and no request succeeded"};
        return check(facts);
    };
    return safety;
}

std::optional<finding> check_availability(const evidence& facts) {
    const auto successes = std::ranges::count_if(facts.history, has_succeeded);
    const std::size_t total = facts.history.size();
    if (static_cast<double>(successes) >=
        *availability_of(facts.settings) * static_cast<double>(total))
        return std::nullopt;
    return finding{"unavailable",
                   std::to_string(successes) + " of " + counted(total, "request") + " succeeded"};
}

application application_of(const workload& definition) {
    constexpr std::size_t logged_bytes_max = 1'000;
    application app =
        define_application(std::string(name_prefix) + definition.name)
            .about("your program, which " + definition.summary)
            .nodes({.least = 1, .most = 100, .usual = 3})
            .options({{"bin", "", "the programs, separated by commas; nodes take them in turn"},
                      {"args", "", "their arguments, separated by commas"},
                      {"first-id", "1", "0: programs know n1 as n0, n2 as n1, ...", {"0", "1"}},
                      {"pace", "0s", "how long a client waits before each command"},
                      {"recovery", definition.is_behind ? "10s" : "2s",
                       "the time between the last fault and the final reads"},
                      {"availability", "0", "the fraction of requests that must succeed, or total"},
                      {"stderr", "off", "record standard error in the trace", {"off", "on"}}})
            .options(definition.parameters)
            .on_start([has_topology = definition.name == "broadcast"](node& host,
                                                                      const settings& config) {
                host.spawn_behaviour(actor_name, actor_of(host, config, has_topology));
            })
            .model(written_values{})
            .commands(definition.commands)
            .workload(definition.steps)
            .commands_most(16)
            .clients_most(3)
            .always("protocol", "programs keep running and print only valid messages",
                    check_protocol)
            .always({unless_broken(definition.safety)})
            .always("availability", "enough requests succeed", check_availability)
            .tells<logged>([](const logged& it) {
                return "stderr: " + without_controls(it.line, logged_bytes_max);
            })
            // Programs with timers are never quiescent; `recovery` is their time to settle.
            .bounds({.events_max = 200'000, .command_max = 20min, .settle_max = 1s});
    app.outside_nodes = [](const settings&) {
        std::vector<node_id> nodes(service_nodes.begin(), service_nodes.end());
        nodes.push_back(client_relay);
        return nodes;
    };
    app.epilogue = [definition](live_trial& trial, const settings& config) {
        trial.settle();
        if (definition.final_reads && trial.trace().notes<protocol_error>().empty())
            run_final_reads(definition, trial, config);
        expect_success(trial, config);
    };
    app.check_settings = check_parameters;
    app.log_parameter = "stderr";
    return with_programs(std::move(app));
}

}  // namespace

std::vector<application> applications() {
    std::vector<application> all;
    for (const workload& each : workloads()) all.push_back(application_of(each));
    return all;
}

std::string word_list(const std::vector<std::string>& words) {
    const auto encoded = [](const std::string& word) {
        std::string text;
        for (const char each : word)
            text += each == ',' || each == '\\' ? hex_escape(each) : std::string(1, each);
        return text;
    };
    return joined_names(words, encoded, ",");
}

}  // namespace partita::maelstrom
