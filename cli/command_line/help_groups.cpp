#include "help_groups.hpp"

#include <algorithm>
#include <array>
#include <span>
#include <string>

#include <CLI/CLI.hpp>

#include <partita/text/list.hpp>

namespace partita::cli {
namespace {

struct help_group {
    const char* title;
    const char* names;
};

// The manual page finds the commands under titles that begin with `Commands`.
constexpr std::array command_groups{
    help_group{"Commands to start", "new doctor list faults images completion"},
    help_group{"Commands to find bugs", "explore exhaust test crash-test maelstrom check run"},
    help_group{"Commands to understand a failure", "why logs replay trace debug shrink"},
    help_group{"Commands for regression tests and CI", "corpus regress bisect campaign"},
    help_group{"Commands for real nodes", "node ask members switch retire cluster"},
    help_group{"Commands for studies", "zoo tables overlay"}};

constexpr std::array option_groups{
    help_group{
        "System",
        "--app --bin --list --run --nodes --node-count --set --latency --latency-dist "
        "--world-seed --env --topology --first-id --property --consistency-models --availability"},
    help_group{
        "Workload",
        "--setup --check --schedule --with --commands --time-limit --rate --concurrency --no-load"},
    help_group{"Faults",
               "--kinds --tolerance --only --membership --first-start --deviations --all-faults "
               "--crash-recovery --disk-errors"},
    help_group{
        "Search",
        "--seed --trials --once --budget --delay-max --keep-going --skip-known --base --from "
        "--no-shrink --all-occur --exhaust --space --stop-at-first --reduce --original "
        "--symmetry --commuting --states-per-point --examine --floor"},
    help_group{"Execution", "--jobs --watchdog --part --resume --here --until --twice"},
    help_group{"Results",
               "--corpus --no-save --save-most --rewrite --live --files --trace --all --no-color "
               "--progress --print --coverage --coverage-of --lcov "
               "--log-stderr --verbose --html --junit --json --metrics --health"},
    help_group{"Peers", "--name --listen --advertise --overlay --join --discover --first"},
    help_group{"Security", "--cluster --secret-file --tls-cert --tls-key --tls-ca"},
    help_group{"Resources",
               "--threads --busy-poll --data --parallelism --connections-max --frame-bytes-max "
               "--queue-bytes-max --drain"},
    help_group{"Aliases", "--variant --omissions --crashes --nemesis --test-count"},
    help_group{"Accepted as by Maelstrom", "--nemesis-interval --log-net-send --log-net-recv"}};

/// A program with its own actors has no `test`, and needs these too.
constexpr const char* everyday_commands = "new doctor explore test crash-test why replay regress";
constexpr const char* everyday_commands_of_actors = "list run exhaust";
constexpr const char* options_of_actors = "--nodes --omissions --with";
constexpr const char* everyday_options =
    "--help --trials --omissions --exhaust --stop-at-first --at --neighbours "
    "--budget --seed --kinds --keep-going --once --list --run --setup --check --with --set "
    "--nodes --deviations --live --trace --model --bin --workload --node-count --time-limit --app "
    "--name --listen --join --service --compose --node --files --from --verbose --html --junit "
    "--json";

bool is_listed(const char* names, const std::string& name) {
    return std::ranges::count(words_in(names), name) != 0;
}

/// Moves a command or an option into the group that has its name, if any.
void assign(auto& entry, std::span<const help_group> groups) {
    for (const help_group& each : groups) {
        if (is_listed(each.names, entry.get_name()) && !entry.get_group().empty())
            entry.group(each.title);
    }
}

}  // namespace

bool tests_programs(const CLI::App& root) {
    return std::ranges::any_of(root.get_subcommands({}),
                               [](const CLI::App* it) { return it->get_name() == "test"; });
}

void group_help(CLI::App& root) {
    constexpr std::size_t ungrouped_options_max = 16;
    for (CLI::App* command : root.get_subcommands({})) {
        assign(*command, command_groups);
        const std::vector<CLI::Option*> options = command->get_options();
        if (options.size() <= ungrouped_options_max) continue;
        for (CLI::Option* each : options) assign(*each, option_groups);
    }
}

void shorten_help(CLI::App& root) {
    constexpr std::size_t short_options_max = 8;
    const std::vector<CLI::App*> commands = root.get_subcommands({});
    const bool has_only_actors = !tests_programs(root);
    root.footer(root.get_footer() + "\n--help lists all commands.");
    for (CLI::App* command : commands) {
        const std::string& name = command->get_name();
        const bool is_everyday = is_listed(everyday_commands, name) ||
                                 (has_only_actors && is_listed(everyday_commands_of_actors, name));
        if (!command->get_group().empty()) command->group(is_everyday ? "Everyday commands" : "");
        const std::vector<CLI::Option*> options = command->get_options();
        if (options.size() <= short_options_max) continue;
        for (CLI::Option* each : options) {
            const bool is_for_others = name == "explore" && !has_only_actors &&
                                       is_listed(options_of_actors, each->get_name());
            if (each->nonpositional() &&
                (is_for_others || !is_listed(everyday_options, each->get_name())))
                each->group("");
        }
        command->footer(command->get_footer() + "\n--help lists all options.");
    }
}

}  // namespace partita::cli
