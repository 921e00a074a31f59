// Translates Maelstrom's options to a command line of `explore` or `exhaust`.

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <map>

#include <cli/commands/commands.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <engine/replaying/files.hpp>
#include <partita/applications/maelstrom.hpp>
#include <partita/sim/latency.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/number.hpp>

#include "maelstrom_extension.hpp"
#include "program_commands.hpp"

namespace partita::cli {
namespace {

constexpr std::uint64_t nodes_max = 100;

struct maelstrom_arguments {
    std::string workload = "lin-kv";
    std::vector<std::string> programs;
    std::optional<std::string> first_word;
    std::vector<std::string> program_arguments;
    std::optional<std::uint64_t> node_count;
    std::optional<std::string> node_names;
    std::uint64_t nodes = 3;  ///< follows from these two
    std::uint64_t test_count = 1;
    std::optional<std::uint64_t> time_limit_s;
    std::optional<std::string> rate;
    std::optional<std::string> concurrency;
    std::optional<std::uint64_t> latency_ms;
    std::string latency_distribution;
    std::optional<std::string> nemesis;
    std::optional<std::string> nemesis_interval;
    bool log_sent = false;
    bool log_received = false;
    bool log_stderr = false;
    bool no_load = false;
    bool exhaust = false;
    std::map<std::string, std::optional<std::string>> parameters;
    // The options of the two searches, by flag.
    std::map<std::string, std::vector<std::string>> values;
    std::map<std::string, bool> toggles;
    std::vector<std::string> notes;  ///< about options that mean something else here

    [[nodiscard]] bool has(const std::string& flag) const { return !values.at(flag).empty(); }
    /// Returns the value that --set gives to a parameter.
    [[nodiscard]] std::optional<std::string> setting(const std::string& name) const {
        for (const std::string& each : values.at("--set")) {
            if (each.starts_with(name + "=")) return each.substr(name.size() + 1);
        }
        return std::nullopt;
    }
};

void declare_own_options(declaration& parser, const session& invocation,
                         maelstrom_arguments& args) {
    std::vector<std::string> workloads;
    for (const application& each : invocation.applications) {
        if (each.name.starts_with(maelstrom::name_prefix))
            workloads.push_back(each.name.substr(maelstrom::name_prefix.size()));
    }
    parser.word({"test", "", "Optional, as in `maelstrom test`"}, args.first_word);
    parser.words({"ARGUMENTS", "", "Arguments of the program, after --"}, args.program_arguments);
    parser.choice({"-w,--workload", "NAME", "echo, broadcast, lin-kv (default), ...; see list"},
                  workloads, args.workload);
    parser.words({"--bin", "FILE", "The program; repeat it for a mixed cluster", true},
                 args.programs);
    parser.number({"--node-count", "N", "Number of nodes (default: 3)"}, {1, nodes_max},
                  args.node_count);
    parser.word({"--nodes", "LIST", "The nodes by name: n1,n2,... or n0,n1,..."}, args.node_names);
    parser.number(
        {"--time-limit", "SECONDS", "Real time for the search (default: 60 for a random search)"},
        {1, 31'536'000}, args.time_limit_s);
    parser.number({"--test-count", "N", "Multiplies --time-limit by N"}, {1, 100}, args.test_count);
    parser.word({"--rate", "R", "Requests per virtual second; 0: none"}, args.rate);
    parser.word({"--concurrency", "N", "At most N clients at once (default: 3); 2n: two per node"},
                args.concurrency);
    parser.number({"--latency", "MS", "Mean latency in milliseconds"}, {0, 60'000},
                  args.latency_ms);
    parser.choice({"--latency-dist", "NAME", "constant (default), uniform or exponential"},
                  {"constant", "uniform", "exponential"}, args.latency_distribution);
    parser.word({"--nemesis", "LIST", "The same as --kinds, or none (default: partition)"},
                args.nemesis);
    parser.word({"--nemesis-interval", "SECONDS", "No effect: the search times the faults"},
                args.nemesis_interval);
    parser.word({"--topology", "NAME", "broadcast: grid, line, total, tree2, tree3, tree4"},
                args.parameters["topology"]);
    parser.word({"--consistency-models", "NAME", "Isolation level (default: strict-serializable)"},
                args.parameters["consistency"]);
    parser.word({"--availability", "F", "Fraction of requests that must succeed, or total"},
                args.parameters["availability"]);
    parser.word({"--first-id", "N", "0: programs know n1 as n0, n2 as n1, ..."},
                args.parameters["first-id"]);
    parser.toggle("--log-stderr", "Show the standard error of the nodes", args.log_stderr);
    parser.toggle("--log-net-send", "No effect: replay --trace shows messages", args.log_sent);
    parser.toggle("--log-net-recv", "No effect: why shows what nodes received", args.log_received);
    parser.toggle("--no-load", "Skip the trial that measures messages and latencies", args.no_load);
    parser.toggle("--exhaust", "Try every fault within a bound, as exhaust does", args.exhaust);
}

void declare_search_options(declaration& parser, const session& invocation,
                            maelstrom_arguments& args) {
    // These have another name here, or do not apply to programs.
    std::vector<std::string> skipped{"--help",    "--nodes",      "--latency",  "--budget",
                                     "--variant", "--membership", "--original", "--commuting",
                                     "--env",     "--delay-max"};
    const std::vector<command_tree> commands = tree_of(*invocation.declared).subs;
    const auto& exhaust_flags = std::ranges::find(commands, "exhaust", &command_tree::name)->flags;
    for (const command_tree& search : commands) {
        if (search.name != "explore" && search.name != "exhaust") continue;
        for (const command_tree::flag& each : search.flags) {
            if (std::ranges::count(skipped, each.name) != 0) continue;
            skipped.push_back(each.name);
            std::string help = each.help;
            if (search.name == "exhaust") help += " (needs --exhaust)";
            if (std::ranges::count(exhaust_flags, each.name, &command_tree::flag::name) == 0)
                help += " (not with --exhaust)";
            if (each.takes_value) {
                parser.words({each.name, each.shown, help}, args.values[each.name]);
            } else {
                parser.toggle(each.name, help, args.toggles[each.name]);
            }
        }
    }
}

std::string latency_of(std::uint64_t mean_ms, const std::string& distribution) {
    if (distribution == "uniform") return "uniform:0ms.." + std::to_string(2 * mean_ms) + "ms";
    return (distribution == "exponential" ? "exponential:0ms+" : "") + std::to_string(mean_ms) +
           "ms";
}

/// As in Maelstrom, --node-count takes precedence over --nodes.
void translate_nodes(maelstrom_arguments& args) {
    args.nodes = args.node_count.value_or(args.nodes);
    if (args.node_count || !args.node_names) return;
    const std::string& list = *args.node_names;
    const std::uint64_t first = list.starts_with("n0") ? 0 : 1;
    args.nodes = 1 + static_cast<std::uint64_t>(std::ranges::count(list, ','));
    std::string expected;
    for (std::uint64_t index = 0; index < args.nodes; ++index)
        expected += (index == 0 ? "n" : ",n") + std::to_string(first + index);
    if (list != expected || args.nodes > nodes_max) {
        throw failure("--nodes " + list + ": expected n1,n2,... or n0,n1,..., at most " +
                      std::to_string(nodes_max));
    }
    std::optional<std::string>& first_id = args.parameters["first-id"];
    if (first == 0 && !first_id) first_id = "0";
}

double rate_of(const maelstrom_arguments& args) {
    constexpr double rate_usual = 5;
    constexpr double rate_min = 0.01;
    if (!args.rate) return rate_usual;
    const auto rate = parse_number<double>(*args.rate, 0, 1e6);
    if (!rate || (*rate > 0 && *rate < rate_min))
        throw failure("--rate " + *args.rate + ": expected 0, or a number from 0.01 to 1000000");
    return *rate;
}

void translate_latency(maelstrom_arguments& args) {
    if (args.latency_ms) {
        args.parameters["latency"] = latency_of(*args.latency_ms, args.latency_distribution);
    } else if (!args.latency_distribution.empty()) {
        throw failure("--latency-dist: expected --latency");
    }
    const auto model =
        parse_latency(args.parameters["latency"].value_or(args.setting("latency").value_or("")));
    if (model && !std::holds_alternative<constant_latency>(*model) && !args.setting("links"))
        args.parameters["links"] = "unordered";
}

void note_ignored_options(maelstrom_arguments& args) {
    if (const auto& text = args.nemesis_interval) {
        if (!parse_number<double>(*text, 1e-9, 1e9))
            throw failure("--nemesis-interval " + *text + ": expected a positive number");
        args.notes.emplace_back("--nemesis-interval has no effect: the search times the faults");
    }
    if (args.log_sent || args.log_received)
        args.notes.emplace_back("--log-net-* has no effect: replay --trace shows the messages");
}

void translate_parameters(maelstrom_arguments& args) {
    for (std::string& each : args.programs) {
        if (each.find('/') == std::string::npos && is_file(each)) each.insert(0, "./");
    }
    args.parameters["bin"] = maelstrom::word_list(args.programs);
    if (args.first_word && *args.first_word != "test")
        args.program_arguments.insert(args.program_arguments.begin(), *args.first_word);
    if (!args.program_arguments.empty())
        args.parameters["args"] = maelstrom::word_list(args.program_arguments);
    args.parameters["nodes"] = std::to_string(args.nodes);
    if (args.log_stderr) args.parameters["stderr"] = "on";
    if (const double rate = rate_of(args); args.rate && rate > 0)
        args.parameters["pace"] = to_text(std::chrono::microseconds(std::llround(1e6 / rate)));
    for (const auto& [name, value] : args.parameters) {
        if (!value) continue;
        if (const auto other = args.setting(name)) {
            throw failure("--set " + name + "=" + *other + ": expected only " +
                          (name == "nodes" ? "--node-count" : "one value for " + name));
        }
        args.values["--set"].push_back(name + "=" + *value);
    }
}

/// The real time for the whole search.
std::optional<std::chrono::seconds> time_limit_of(const maelstrom_arguments& args) {
    constexpr std::uint64_t limit_usual_s = 60;
    if (!args.time_limit_s && (args.exhaust || args.has("--trials"))) return std::nullopt;
    return std::chrono::seconds(args.time_limit_s.value_or(limit_usual_s) * args.test_count);
}

void translate_search(maelstrom_arguments& args) {
    if (args.nemesis) {
        if (args.has("--kinds")) throw failure("--nemesis: expected no --kinds");
        args.values["--kinds"] = {*args.nemesis == "none" ? "partition=0" : *args.nemesis};
    }
    if (const auto limit = time_limit_of(args))
        args.values["--budget"] = {std::to_string(limit->count()) + "s"};
    if (args.exhaust) return;
    if (!args.has("--tolerance")) args.values["--tolerance"] = {std::to_string(args.nodes)};
}

std::size_t clients_of(const maelstrom_arguments& args) {
    if (args.exhaust) throw failure("--concurrency: with --exhaust, the workload is fixed");
    const std::string& text = *args.concurrency;
    const bool per_node = text.ends_with('n');
    const auto count =
        parse_number<std::size_t>(text.substr(0, text.size() - (per_node ? 1 : 0)), 1, 10'000);
    if (!count) throw failure("--concurrency " + text + ": expected a number such as 4 or 2n");
    return *count * (per_node ? args.nodes : 1);
}

/// The virtual time for which clients send requests in one long trial.
duration test_time_of(const maelstrom_arguments& args) {
    constexpr std::uint64_t time_usual_s = 10;
    constexpr std::uint64_t time_max_s = 600;
    return std::chrono::seconds(std::min(args.time_limit_s.value_or(time_usual_s), time_max_s));
}

maelstrom_extension::options extension_options_of(const maelstrom_arguments& args) {
    constexpr double load_requests_max = 2'000;
    maelstrom_extension::options options;
    options.may_renumber = args.node_count || !args.node_names;
    options.counts_nodes = args.node_count.has_value();
    options.assumes_faults =
        !args.nemesis && !args.has("--kinds") && !args.has("--omissions") && !args.has("--crashes");
    options.time_limit = time_limit_of(args);
    options.notes = args.notes;
    options.resumes = args.has("--resume");
    options.may_offset_clocks =
        !args.has("--set") ||
        std::ranges::none_of(args.values.at("--set"),
                             [](const std::string& it) { return it.starts_with("clocks="); });
    const double rate = rate_of(args);
    if (rate == 0)
        options.notes.emplace_back("--rate 0 sends no updates, so this checks little but start-up");
    if (args.exhaust || args.no_load || rate == 0) return options;
    const std::chrono::milliseconds time_max(std::llround(1'000 * load_requests_max / rate));
    options.load = std::min<duration>(test_time_of(args), time_max);
    options.load_rate = args.rate.value_or(std::to_string(std::llround(rate)));
    options.load_clients = args.concurrency ? clients_of(args) : args.nodes;
    return options;
}

application application_for(const session& invocation, const maelstrom_arguments& args) {
    application app = *value_or_throw(
        find_application(invocation, std::string(maelstrom::name_prefix) + args.workload));
    if (args.concurrency) app.clients_most = clients_of(args);
    // Not passed as --kinds: a search is inconclusive if no kind that the user has named acts.
    if (!args.exhaust && !args.has("--kinds")) {
        app.usual_faults = [](const settings&) { return declared_faults{"partition", {}}; };
    }
    if (rate_of(args) == 0) {
        app.workload = {wait_step{test_time_of(args)}};
        for (command_definition& each : app.commands) each.arguments = {};
    }
    return app;
}

int run_search(const session& invocation, const maelstrom_arguments& args,
               const maelstrom_extension::options& options) {
    const application app = application_for(invocation, args);
    std::vector<std::string> words{args.exhaust ? "exhaust" : "explore", app.name};
    for (const auto& [flag, values] : args.values) {
        for (const std::string& each : values) words.insert(words.end(), {flag, each});
    }
    for (const auto& [flag, is_set] : args.toggles) {
        if (is_set) words.push_back(flag);
    }
    if (args.exhaust) {
        for (const std::string& each : options.notes) complain("note: " + each);
    }
    maelstrom_extension extension(options);
    session search{{{app}}, invocation.program, {}};
    search.extension = &extension;
    return run_words(std::move(search), words, {.usual_commands = add_usual_commands});
}

int run_maelstrom(const session& invocation, maelstrom_arguments args) {
    translate_nodes(args);
    translate_latency(args);
    note_ignored_options(args);
    translate_parameters(args);
    maelstrom_extension::options options = extension_options_of(args);
    translate_search(args);
    const std::string resumed = options.resumes ? args.values.at("--resume").back() : "";
    const bool creates_file = options.resumes && !std::filesystem::exists(resumed);
    // This ends, because the extension asks only for parameters that are not set.
    for (;;) {
        try {
            return run_search(invocation, args, options);
        } catch (const needs_parameter& change) {
            if (creates_file) std::filesystem::remove(resumed);  // it has the abandoned search
            options.notes.push_back(change.note);
            options.excuses.push_back(change.id);
            args.values["--set"].push_back(change.name + "=" + change.value);
        }
    }
}

}  // namespace

void add_maelstrom(declaration& parser, session& invocation) {
    declaration command = parser.sub("maelstrom", "Test a program that speaks Maelstrom's protocol",
                                     "-w broadcast --bin ./node.py --node-count 5");
    auto& args = command.runs<maelstrom_arguments>(invocation, run_maelstrom);
    declare_own_options(command, invocation, args);
    declare_search_options(command, invocation, args);
}

}  // namespace partita::cli
