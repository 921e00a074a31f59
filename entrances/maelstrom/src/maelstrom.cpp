// The parts that all workloads share: parameters, nodes, final reads and properties.

#include <partita/applications/maelstrom.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <sstream>

#include <partita/applications/program_nodes.hpp>
#include <partita/runtime/interposition.hpp>
#include <partita/runtime/node.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/live_trial.hpp>
#include <partita/trials/violation_kinds.hpp>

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
    return check_load_parameters(config);
}

/// Less than a millisecond, and a different number of microseconds for each node.
duration clock_offset_of(std::size_t index, const settings& config) {
    constexpr std::uint64_t spacing_ns = 9'000;
    constexpr std::uint64_t jitter_ns = 8'000;
    random_source random(mix_bits(config.number("seed")) + index);
    return duration(static_cast<std::int64_t>(index * spacing_ns + random.below(jitter_ns)));
}

std::unique_ptr<behaviour> actor_of(const node& host, const settings& config, bool has_topology) {
    const std::vector<node_id> nodes = nodes_of(config);
    const auto index =
        static_cast<std::size_t>(std::ranges::find(nodes, host.id()) - nodes.begin());
    if (index == nodes.size()) return make_service(host.id(), nodes);
    const std::vector<program> programs = programs_of(config);
    program own = programs[index % programs.size()];
    if (config.is("clocks", "offset")) own.clock_offset += clock_offset_of(index, config);
    return make_node({.program = std::move(own),
                      .nodes = nodes,
                      .index = index,
                      .incarnation = host.incarnation(),
                      .first_id = config.number("first-id"),
                      .topology = has_topology ? config.value("topology") : "",
                      .logs_stderr = config.is("stderr", "on"),
                      .is_loaded = has_load(config)});
}

/// Gives each message that the node sends its own latency, so that later ones can overtake it.
void give_up_order(node& host) {
    host.hooks().install("unordered links", [](direction side, const envelope&) {
        return disposition{.overtakable = side == direction::send};
    });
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

/// Repeats the final reads until each update has been returned, for ten times `recovery`.
void read_until_all_is_seen(const workload& definition, live_trial& trial, const settings& config) {
    constexpr int rounds_max = 10;
    for (int round = 0; round < rounds_max && definition.has_unseen(trial.history()); ++round)
        run_final_reads(definition, trial, config);
}

/// Whether clients have sent updates, and none has succeeded.
bool refuses_updates(const workload& definition, const history& commands) {
    const std::string verb = words_in(definition.spare_update).front();
    bool has_update = false;
    for (const operation& each : commands) {
        if (each.command.name != verb) continue;
        if (has_succeeded(each)) return false;
        has_update = true;
    }
    return has_update;
}

bool refuses_all(const history& commands) {
    return !commands.empty() && std::ranges::none_of(commands, has_succeeded);
}

/// A short trial may have met only requests that a correct program refuses, such as a poll of a
/// log that does not exist, or an update before the first election.
void offer_spare_update(const workload& definition, live_trial& trial, const settings& config) {
    if (!refuses_all(trial.history()) && !refuses_updates(definition, trial.history())) return;
    trial.take("wait 10s");
    trial.take(nodes_of(config).front().name() + " " + definition.spare_update);
}

std::optional<node_id> first_uninitialised(live_trial& trial, const settings& config) {
    std::vector<node_id> nodes = nodes_of(config);
    for (const auto& each : trial.trace().notes<initialised>()) std::erase(nodes, each.node);
    return nodes.empty() ? std::nullopt : std::optional(nodes.front());
}

/// A program that refuses all requests would satisfy every checker.
void expect_success(live_trial& trial, const settings& config) {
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
    if (refuses_all(commands))
        throw assertion_failed("no request succeeded", ending(commands.back()));
    for (const operation& each : commands) {
        if (each.response.value == "not-supported" || each.response.value == "malformed-request")
            throw assertion_failed("request refused", ending(each));
    }
}

void run_epilogue(const workload& definition, live_trial& trial, const settings& config) {
    const auto is_broken = [&] { return !trial.trace().notes<protocol_error>().empty(); };
    if (has_load(config)) run_load(definition.load, trial, config);
    trial.settle();
    if (!trial.is_disturbed() && !is_broken()) offer_spare_update(definition, trial, config);
    if (definition.final_reads && !is_broken()) run_final_reads(definition, trial, config);
    if (definition.has_unseen && !is_broken()) read_until_all_is_seen(definition, trial, config);
    if (!trial.is_disturbed() && !is_broken()) expect_success(trial, config);
}

/// Names the messages that have used up a bound of the trial, if there were very many.
std::optional<violation> storm_behind(const trace& events, const violation& failure) {
    constexpr std::uint64_t messages_min = 50'000;
    if (!is_at_bound(failure) || failure.kind == storm_kind) return std::nullopt;
    const auto notes = events.notes<heavy_traffic>();
    const std::uint64_t messages = notes.size() * heavy_traffic::period;
    if (messages < messages_min) return std::nullopt;
    return violation{"bounds", std::string(storm_kind),
                     "the nodes sent more than " + counted(messages, "message") + ", " +
                         notes.back().node.name() + " most often " +
                         shown(notes.back().value.type) + "; then " + failure.explanation};
}

std::vector<jepsen_operation> history_for_jepsen(const workload& definition,
                                                 const history& commands) {
    std::vector<jepsen_operation> operations;
    std::map<std::string, std::size_t> last_of_node;
    for (const client_operation& each : clients_of(commands)) {
        const operation& source = commands[operations.size()];
        last_of_node[source.command.node] = operations.size();
        jepsen_operation& target = operations.emplace_back();
        target.process = each.process;
        target.function = each.function;
        definition.for_jepsen(source, target);
    }
    for (const auto& [name, index] : last_of_node)
        operations[index].is_final = definition.is_behind && operations[index].function == "read";
    return operations;
}

std::optional<finding> check_protocol(const evidence& facts) {
    for (const traced_event& each : facts.trace.events()) {
        const auto error = note_in<protocol_error>(facts.trace, each);
        if (!error) continue;
        const program_failure* const failure = facts.trace.failure_at(each);
        if (failure == nullptr) return finding{error->kind, each.node.name() + " " + error->text};
        return finding{
            .kind = error->kind, .explanation = failure->description, .failure = *failure};
    }
    for (const traced_event& each : facts.trace.events()) {
        if (auto report = sanitizer_finding({}, facts.trace, each)) return report;
    }
    return std::nullopt;
}

/// With --property, nothing else would report programs that fail before any request succeeds.
std::vector<property> unless_broken(std::vector<property> safety) {
    for (property& each : safety) {
        each.check = [check = each.check](const evidence& facts) {
            if (std::ranges::none_of(facts.history, has_succeeded) && check_protocol(facts))
                throw bound_reached{"a program violates the protocol, and no request succeeded"};
            return check(facts);
        };
    }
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
                      {"links",
                       "ordered",
                       "unordered: random latencies reorder messages",
                       {"ordered", "unordered"}},
                      {"clocks",
                       "equal",
                       "offset: the dates differ by microseconds",
                       {"equal", "offset"}},
                      {"pace", "0s", "how long a client waits before each command"},
                      {"recovery", definition.is_behind ? "10s" : "2s",
                       "the time between the last fault and the final reads"},
                      {"availability", "0", "the fraction of requests that must succeed, or total"},
                      {"stderr", "off", "record standard error in the trace", {"off", "on"}}})
            .options(load_parameters())
            .options(definition.parameters)
            .on_start([has_topology = definition.name == "broadcast"](node& host,
                                                                      const settings& config) {
                if (config.is("links", "unordered")) give_up_order(host);
                host.spawn_behaviour(actor_name, actor_of(host, config, has_topology));
            })
            .model(written_values{})
            .commands(definition.commands)
            .workload(definition.steps)
            .commands_most(16)
            .clients_most(3)
            .always("protocol", "programs keep running and print only valid messages",
                    check_protocol)
            .always(unless_broken(definition.safety))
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
        run_epilogue(definition, trial, config);
    };
    app.incomplete = [definition](const evidence& facts,
                                  bool is_disturbed) -> std::optional<violation> {
        if (is_disturbed || !refuses_updates(definition, facts.history)) return std::nullopt;
        return violation{"bounds", "no update succeeded",
                         "there was no fault, but every update failed"};
    };
    app.for_jepsen = [definition](const history& commands) {
        return history_for_jepsen(definition, commands);
    };
    app.check_settings = [](const settings& config) {
        return check_program_settings(config).and_then([&] { return check_parameters(config); });
    };
    app.log_parameter = "stderr";
    app = with_programs(std::move(app));
    app.excuse = [gap = app.excuse](const trace& events, const violation& failure) {
        const auto storm = storm_behind(events, failure);
        return storm ? storm : gap(events, failure);
    };
    return app;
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
