// Translates Maelstrom's options to a command line of `explore` or `exhaust`.

#include <algorithm>
#include <cmath>
#include <map>

#include <cli/commands/command_line.hpp>
#include <cli/options/files.hpp>
#include <cli/report/failure.hpp>
#include <partita/applications/maelstrom.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/number.hpp>

#include "program_commands.hpp"

namespace partita::cli {
namespace {

struct maelstrom_arguments {
    std::string workload = "lin-kv";
    std::vector<std::string> programs;
    std::optional<std::string> first_word;
    std::vector<std::string> program_arguments;
    std::uint64_t nodes = 3;
    std::optional<std::uint64_t> time_limit_s;
    std::optional<std::string> rate;
    std::optional<std::string> concurrency;
    std::optional<std::uint64_t> latency_ms;
    std::string latency_distribution;
    std::optional<std::string> nemesis;
    bool log_stderr = false;
    bool exhaust = false;
    std::map<std::string, std::optional<std::string>> parameters;
    // The options of the two searches, by flag.
    std::map<std::string, std::vector<std::string>> values;
    std::map<std::string, bool> toggles;

    [[nodiscard]] bool has(const std::string& flag) const { return !values.at(flag).empty(); }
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
    parser.number({"--node-count", "N", "Number of nodes (default: 3)"}, {1, 100}, args.nodes);
    parser.number(
        {"--time-limit", "SECONDS", "Real time for the search (default: 60 for a random search)"},
        {1, 31'536'000}, args.time_limit_s);
    parser.word({"--rate", "R", "At most R commands per client and virtual second"}, args.rate);
    parser.word({"--concurrency", "N", "At most N clients at once (default: 3); 2n: two per node"},
                args.concurrency);
    parser.number({"--latency", "MS", "Mean latency in milliseconds"}, {0, 60'000},
                  args.latency_ms);
    parser.choice({"--latency-dist", "NAME", "constant (default), uniform or exponential"},
                  {"constant", "uniform", "exponential"}, args.latency_distribution);
    parser.word({"--nemesis", "LIST", "partition (default), none, or any of --kinds"},
                args.nemesis);
    parser.word({"--topology", "NAME", "broadcast: grid, line, total, tree2, tree3, tree4"},
                args.parameters["topology"]);
    parser.word({"--consistency-models", "NAME", "Isolation level (default: strict-serializable)"},
                args.parameters["consistency"]);
    parser.word({"--availability", "F", "Fraction of requests that must succeed, or total"},
                args.parameters["availability"]);
    parser.word({"--first-id", "N", "0: programs know n1 as n0, n2 as n1, ..."},
                args.parameters["first-id"]);
    parser.toggle("--log-stderr", "Show the standard error of the nodes", args.log_stderr);
    parser.toggle("--exhaust", "Try every fault within a bound, as exhaust does", args.exhaust);
}

void declare_search_options(declaration& parser, const session& invocation,
                            maelstrom_arguments& args) {
    // These have another name here, or do not apply to programs.
    std::vector<std::string> skipped{"--help",    "--nodes",      "--latency",  "--budget",
                                     "--variant", "--membership", "--original", "--commuting"};
    for (const command_tree& search : tree_of(*invocation.declared).subs) {
        if (search.name != "explore" && search.name != "exhaust") continue;
        for (const command_tree::flag& each : search.flags) {
            if (std::ranges::count(skipped, each.name) != 0) continue;
            skipped.push_back(each.name);
            const std::string help = "See " + search.name + " --help";
            if (each.takes_value) {
                parser.words({each.name, "VALUE", help}, args.values[each.name]);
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
    if (args.latency_ms) {
        args.parameters["latency"] = latency_of(*args.latency_ms, args.latency_distribution);
    } else if (!args.latency_distribution.empty()) {
        throw failure("--latency-dist: expected --latency");
    }
    if (args.rate) {
        const auto rate = parse_number<double>(*args.rate, 0.01, 1e6);
        if (!rate)
            throw failure("--rate " + *args.rate + ": expected a number from 0.01 to 1000000");
        args.parameters["pace"] = to_text(std::chrono::microseconds(std::llround(1e6 / *rate)));
    }
    for (const auto& [name, value] : args.parameters) {
        if (!value) continue;
        for (const std::string& each : args.values["--set"]) {
            if (each.starts_with(name + "="))
                throw failure("--set " + each + ": expected only " +
                              (name == "nodes" ? "--node-count" : "one value for " + name));
        }
        args.values["--set"].push_back(name + "=" + *value);
    }
}

void translate_search(maelstrom_arguments& args) {
    if (args.nemesis) {
        if (args.has("--kinds")) throw failure("--nemesis: expected no --kinds");
        args.values["--kinds"] = {*args.nemesis == "none" ? "partition=0" : *args.nemesis};
    }
    if (args.time_limit_s) args.values["--budget"] = {std::to_string(*args.time_limit_s) + "s"};
    if (args.exhaust) return;
    if (!args.time_limit_s && !args.has("--trials")) args.values["--budget"] = {"60s"};
    if (!args.has("--kinds")) args.values["--kinds"] = {"partition"};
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

int run_maelstrom(const session& invocation, maelstrom_arguments args) {
    translate_parameters(args);
    translate_search(args);
    application app = *value_or_throw(
        find_application(invocation, std::string(maelstrom::name_prefix) + args.workload));
    if (args.concurrency) app.clients_most = clients_of(args);
    std::vector<std::string> words{args.exhaust ? "exhaust" : "explore", app.name};
    for (const auto& [flag, values] : args.values) {
        for (const std::string& each : values) words.insert(words.end(), {flag, each});
    }
    for (const auto& [flag, is_set] : args.toggles) {
        if (is_set) words.push_back(flag);
    }
    return run_words({invocation.program, {app}, {}}, words);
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
