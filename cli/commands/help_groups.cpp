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
    help_group{"Commands to start", "new doctor list faults completion"},
    help_group{"Commands to find bugs", "explore exhaust test crash-test maelstrom check run"},
    help_group{"Commands to understand a failure", "why logs replay trace debug shrink"},
    help_group{"Commands for regression tests and CI", "corpus regress bisect campaign"},
    help_group{"Commands for real nodes", "node ask members switch cluster"},
    help_group{"Commands for studies", "zoo tables overlay"}};

constexpr std::array option_groups{
    help_group{
        "System",
        "--app --bin --list --run --nodes --node-count --set --variant --latency --latency-dist "
        "--world-seed --env --topology --first-id --property --consistency-models --availability"},
    help_group{
        "Workload",
        "--setup --check --schedule --with --commands --time-limit --rate --concurrency --no-load"},
    help_group{"Faults",
               "--kinds --omissions --crashes --tolerance --only --membership --nemesis "
               "--nemesis-interval --deviations --all-faults --crash-recovery --disk-errors"},
    help_group{"Search",
               "--seed --trials --once --test-count --budget --delay-max --keep-going --skip-known "
               "--no-shrink --all-occur --exhaust --space --stop-at-first --reduce --original "
               "--symmetry --commuting --states-per-point"},
    help_group{"Execution", "--jobs --watchdog --part --resume --here --until --twice"},
    help_group{
        "Results",
        "--corpus --no-save --save-most --rewrite --live --files --trace --all --no-color "
        "--progress --print --coverage --coverage-of --lcov "
        "--log-stderr --log-net-send --log-net-recv --html --junit --json --metrics --health"},
    help_group{"Peers", "--name --listen --advertise --overlay --join --discover --first"},
    help_group{"Security", "--cluster --secret-file --tls-cert --tls-key --tls-ca"},
    help_group{"Resources",
               "--threads --busy-poll --data --parallelism --connections-max --frame-bytes-max "
               "--queue-bytes-max --drain"}};

/// Moves a command or an option into the group that has its name, if any.
void assign(auto& entry, std::span<const help_group> groups) {
    for (const help_group& each : groups) {
        const bool is_its = std::ranges::count(words_in(each.names), entry.get_name()) != 0;
        if (is_its && !entry.get_group().empty()) entry.group(each.title);
    }
}

}  // namespace

void group_help(CLI::App& root) {
    constexpr std::size_t ungrouped_options_max = 16;
    for (CLI::App* command : root.get_subcommands({})) {
        assign(*command, command_groups);
        const std::vector<CLI::Option*> options = command->get_options();
        if (options.size() <= ungrouped_options_max) continue;
        for (CLI::Option* each : options) assign(*each, option_groups);
    }
}

}  // namespace partita::cli
