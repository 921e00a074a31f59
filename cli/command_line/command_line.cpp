#include <cli/command_line/command_line.hpp>
#include <partita/workers/interruptions.hpp>
#include <partita/workers/twin.hpp>

#include <algorithm>
#include <filesystem>
#include <numeric>
#include <sstream>

#include <CLI/CLI.hpp>

#include <cli/options/reproduction.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <engine/wording/layout.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>
#include "help_groups.hpp"
#include "program_words.hpp"

namespace partita::cli {
namespace {

constexpr const char* program_about =
    "Runs unchanged programs, or C++ actors, with a virtual clock, network and disk. Searches "
    "their "
    "faults, and reduces each failure to a schedule that replays.\n"
    "Exit codes: 0 holds, 1 violated, 2 bad input, 3 nondeterminism, 4 inconclusive.";

std::string name_of(int argc, char** argv) {
    const std::string name = argc > 0 ? std::filesystem::path(argv[0]).filename().string() : "";
    return name.empty() ? "partita" : name;
}

/// How printed commands call the program. A relative path is kept, because such a program is
/// usually not on PATH.
std::string command_of(int argc, char** argv) {
    const bool is_relative = argc > 0 && std::filesystem::path(argv[0]).is_relative();
    return is_relative && *argv[0] != '\0' ? argv[0] : name_of(argc, argv);
}

/// A user's program gets examples with its own application. The sub-commands about the stock
/// applications still work, but are not listed.
void adapt_help(CLI::App& root, const std::string& program, const application& own) {
    const auto example = [&](std::vector<std::string> words) {
        words.insert(words.begin(), program);
        return "\nExample: " + legible_command(words);
    };
    root.footer(example({"explore", own.name, "--seed", "1"}));
    for (CLI::App* each : root.get_subcommands({})) {
        const std::string& name = each->get_name();
        if (name == "zoo" || name == "tables" || name == "overlay" || name == "new")
            each->group("");
        if (name == "list" || name == "faults" || name == "run" || name == "trace" ||
            name == "cluster")
            each->footer(example({name, own.name}));
        if (name == "explore") each->footer(root.get_footer());
        if (name == "exhaust") each->footer(example({name, own.name, "--omissions", "1"}));
        if (name == "node")
            each->footer(
                example({name, "--app", own.name, "--name", "n1", "--listen", "127.0.0.1:9001"}));
        if (name != "ask" || own.commands.empty()) continue;
        std::string request = own.commands.front().usage;
        if (const auto* first =
                own.workload.empty() ? nullptr : std::get_if<command>(&own.workload.front()))
            request = to_text(step{command{first->node, first->name, first->arguments}})
                          .substr(first->node.size() + 1);
        each->footer(example({name, "127.0.0.1:9001"}) + " " + request);
    }
}

/// Most users of the program `partita` test their own programs, and write no actors.
void adapt_help_to_programs(CLI::App& root, const std::string& program) {
    CLI::App* const explore = root.get_subcommand("explore");
    explore->description("Search for a failure of a program or a system, with random faults");
    explore->footer("\nExample: " + program + " explore -- ./my_test\nExample: " + program +
                    " explore compose.yaml --budget 10m\nExample: " + program +
                    " explore db.cluster --kinds kill,partition --seed 1");
    explore->get_option("APP")->description(
        "A Compose file, a cluster file, or an application of actors (see list)");
}

void declare_all(CLI::App& root, session& invocation, const optional_parts& parts) {
    root.footer("\nExample: " + invocation.program +
                (parts.list_suite != nullptr ? " test -- go test ./..."
                                             : " exhaust lampson-2pc --nodes 4"));
    root.set_help_flag("-h,--help", "Print the everyday options; --help prints all");
    root.set_version_flag("--version", build_in_words());
    root.require_subcommand(1);
    invocation.declared = &root;
    declaration parser(root);
    if (parts.usual_commands != nullptr) parts.usual_commands(parser, invocation, parts);
    declare_variables(invocation, root);
    for (const auto add : parts.commands) add(parser, invocation);
    const bool is_stock =
        find_application(invocation, "lampson-2pc") && find_application(invocation, "kv");
    if (!is_stock && !invocation.applications.empty())
        adapt_help(root, invocation.program, invocation.applications.front());
    else if (parts.list_suite != nullptr)
        adapt_help_to_programs(root, invocation.program);
}

/// The sub-command being parsed: `partita corpus list`.
std::string path_to(const CLI::App& root, const std::string& program) {
    std::string path = program;
    for (const CLI::App* command = &root; !command->get_subcommands().empty();) {
        command = command->get_subcommands().front();
        path += " " + command->get_name();
    }
    return path;
}

std::size_t edit_distance(std::string_view first, std::string_view second) {
    std::vector<std::size_t> row(second.size() + 1);
    std::iota(row.begin(), row.end(), std::size_t{0});
    for (const char character : first) {
        std::size_t diagonal = row[0]++;
        for (std::size_t index = 1; index < row.size(); ++index) {
            const std::size_t replaced = diagonal + (character == second[index - 1] ? 0 : 1);
            diagonal =
                std::exchange(row[index], std::min({replaced, row[index] + 1, row[index - 1] + 1}));
        }
    }
    return row.back();
}

/// `did you mean --seed?`; empty if no name is close.
template <typename Named>
std::string suggestion(const std::string& word, const std::vector<Named>& choices) {
    constexpr std::size_t distance_max = 2;
    std::vector<std::string> closest;
    for (std::size_t distance = 1; distance <= distance_max && closest.empty(); ++distance) {
        for (const Named& each : choices) {
            if (edit_distance(word, each.name) == distance) closest.push_back(each.name);
        }
    }
    // Omitting a letter is the most common typo.
    std::ranges::stable_sort(closest, std::greater{},
                             [](const std::string& it) { return it.size(); });
    return closest.empty() ? "" : "did you mean " + closest.front() + "?";
}

/// Describes a parse error. Lists the sub-commands if none was recognised.
std::string parse_error_text(const CLI::App& root, const CLI::ParseError& error) {
    const CLI::App* command = &root;
    while (!command->get_subcommands().empty()) command = command->get_subcommands().front();
    const command_tree tree = tree_of(*command);
    const std::vector<std::string> extras = root.remaining(true);
    if (!tree.subs.empty()) {
        const std::string expected =
            "expected a sub-command: " + joined_names(tree.subs, &command_tree::name);
        if (extras.empty()) return expected;
        const std::string hint = suggestion(extras.front(), tree.subs);
        return "unknown sub-command '" + one_line(extras.front()) +
               "': " + (hint.empty() ? expected : hint);
    }
    if (extras.empty()) return one_line(error.what());
    const auto flag =
        std::ranges::find_if(extras, [](const auto& it) { return it.starts_with('-'); });
    if (flag == extras.end()) return "unexpected argument '" + one_line(extras.front()) + "'";
    const std::string hint = suggestion(flag->substr(0, flag->find('=')), tree.flags);
    return "unknown option " + one_line(*flag) + (hint.empty() ? "" : ": " + hint);
}

/// Breaks a long example before its flags, so that a shell still reads one command.
std::string wrapped_example(std::string line) {
    constexpr std::size_t columns = 80;
    const std::string continuation = " \\";
    const std::string indent = "   ";
    std::string text;
    while (line.size() > columns) {
        const std::size_t end = line.rfind(" --", columns - continuation.size());
        if (end == std::string::npos || end == indent.size()) break;
        text += line.substr(0, end) + continuation + "\n";
        line.replace(0, end, indent);
    }
    return text + line + "\n";
}

/// CLI11 does not know the words after `--`, because they are taken away before it parses.
std::string usage_of(const CLI::App& root, const std::string& line) {
    const std::vector<CLI::App*> selected = root.get_subcommands();
    const std::string name = selected.empty() ? "" : selected.front()->get_name();
    if (name == "test" || name == "crash-test") return line + " -- COMMAND...";
    if (name != "explore" || !tests_programs(root)) return line;
    return line + "\n       " + root.get_name() + " explore [OPTIONS] -- PROGRAM [ARGUMENT...]";
}

/// Returns the help of the selected sub-command in 80 columns. CLI11 does not wrap lines.
std::string help_text(const CLI::App& root) {
    const std::size_t description_column = root.get_formatter()->get_column_width();
    std::istringstream lines(root.help());
    std::string text;
    for (std::string line; std::getline(lines, line);) {
        if (line.starts_with("Usage: ")) line = usage_of(root, line);
        if (line.empty() && text.ends_with("\n\n")) continue;
        text += line.starts_with("Example: ")
                    ? wrapped_example(line)
                    : wrapped(line, line.starts_with(' ') ? description_column : 0);
    }
    return text;
}

}  // namespace

int run_words(session invocation, std::vector<std::string> words, const optional_parts& parts) {
    invocation.list_suite = parts.list_suite;
    words = with_program_target(invocation, std::move(words));
    CLI::App root(program_about, invocation.program);
    declare_all(root, invocation, parts);
    const bool asks_for_all = std::ranges::count(words, "--help") != 0;
    std::ranges::reverse(words);  // CLI11 expects reverse order
    try {
        root.parse(words);
    } catch (const CLI::CallForHelp&) {
        if (asks_for_all) {
            group_help(root);
        } else {
            shorten_help(root);
        }
        print(help_text(root));
    } catch (const CLI::CallForVersion&) {
        print(build_in_words() + "\n");
    } catch (const CLI::ParseError& error) {
        throw failure(parse_error_text(root, error) + " (see " + path_to(root, invocation.program) +
                      " --help)");
    }
    const int code = invocation.chosen ? invocation.chosen() : exit_code::holds;
    finish_output();
    return code;
}

namespace {

/// Returns false if the computer has not ended the command.
bool report_obstacle(const std::string& program) {
    const auto& [cause, trial] = engine::interruptions::first_obstacle();
    if (cause.empty()) return false;
    complain(program + ": stopped early: " + one_line(cause));
    if (!trial.empty()) complain("this trial could not run:\n" + trial.substr(0, trial.size() - 1));
    return true;
}

}  // namespace

int run_command_line(int argc, char** argv, std::vector<application> applications,
                     const optional_parts& parts) {
    if (serve_as_twin(argc, argv, applications)) return exit_code::holds;
    const std::string program = name_of(argc, argv);
    warning_listener = complain;
    try {
        const warm_scope shared_machines;
        const int code = run_words(
            {{std::move(applications)}, command_of(argc, argv), {}, nullptr, parts.discovery},
            {argv + std::min(argc, 1), argv + argc}, parts);
        report_obstacle(program);
        return code;
    } catch (const interrupted&) {
        if (!report_obstacle(program)) complain("interrupted");
        return engine::interruptions::exit_code();
    } catch (const std::bad_alloc&) {
        complain(program + ": this system refuses more memory");
        return exit_code::bad_input;
    } catch (const std::exception& error) {
        // Bad input or a lack of system resources. Results printed so far remain valid.
        complain(program + ": " + one_line(error.what()));
        return exit_code::bad_input;
    }
}

}  // namespace partita::cli
