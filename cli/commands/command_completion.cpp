// Prints scripts that make a shell complete sub-commands, flags and applications.

#include <algorithm>
#include <filesystem>
#include <iterator>

#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <engine/wording/layout.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>
#include "commands.hpp"

namespace partita::cli {
namespace {

using word_list = std::vector<std::string>;

/// A sub-command with the words that lead to it: " corpus list".
struct command_path {
    std::string path;
    const command_tree* tree;
};

/// Returns the command and all commands below it.
std::vector<command_path> paths_in(const command_tree& tree, const std::string& path = "") {
    std::vector<command_path> all{{path, &tree}};
    for (const command_tree& sub : tree.subs)
        std::ranges::move(paths_in(sub, path + " " + sub.name), std::back_inserter(all));
    return all;
}

/// Returns the completion candidates.
std::string words_at(const command_path& position, const word_list& applications) {
    word_list words;
    for (const command_tree& sub : position.tree->subs) words.push_back(sub.name);
    if (position.tree->name == "completion") words.emplace_back("bash zsh fish");
    if (position.tree->takes_application) words.push_back(joined(applications, " "));
    for (const command_tree::flag& flag : position.tree->flags) words.push_back(flag.name);
    return joined(words, " ");
}

/// Returns the code that bash and zsh share. It finishes the loop over the typed words, in which
/// `word` is the current one, and sets `candidates`.
std::string candidate_selection(const std::string& word, const command_tree& tree,
                                const word_list& applications) {
    word_list patterns;
    std::string branches;
    for (const command_path& each : paths_in(tree)) {
        const std::string path = "\"" + each.path + "\"";
        if (!each.path.empty()) patterns.push_back(path);
        branches +=
            "        " + path + ") candidates=\"" + words_at(each, applications) + "\" ;;\n";
    }
    const std::string next = "\"$place " + word + "\"";
    return "        case " + next + " in\n            " + joined(patterns, "|") +
           ") place=" + next + " ;;\n        esac\n    done\n    case \"$place\" in\n" + branches +
           "    esac\n";
}

/// Single-quotes text for fish, whose escapes differ from other shells.
std::string fish_quoted(const std::string& text) {
    std::string quoted = "'";
    for (const char character : text) {
        if (character == '\'' || character == '\\') quoted += '\\';
        quoted += character;
    }
    return quoted + "'";
}

/// Returns the fish condition under which this sub-command is being typed.
std::string fish_condition(const command_path& position) {
    const std::string test = "__fish_seen_subcommand_from ";
    word_list conditions;
    for (const std::string& word : words_in(position.path)) conditions.push_back(test + word);
    if (const auto& subs = position.tree->subs; !subs.empty())
        conditions.push_back("not " + test + joined_names(subs, &command_tree::name, " "));
    return joined(conditions, "; and ");
}

std::string bash_completion(const std::string& program, const command_tree& tree,
                            const word_list& applications) {
    const std::string function = as_identifier("_" + program);
    return function +
           "() {\n"
           "    local current=\"${COMP_WORDS[COMP_CWORD]}\" place=\"\" candidates=\"\" at\n"
           "    for ((at = 1; at < COMP_CWORD; ++at)); do\n" +
           candidate_selection("${COMP_WORDS[at]}", tree, applications) +
           "    COMPREPLY=($(compgen -W \"$candidates\" -- \"$current\"))\n"
           "    if [[ ${#COMPREPLY[@]} -eq 0 ]]; then COMPREPLY=($(compgen -f -- \"$current\")); "
           "fi\n"
           "}\n"
           "complete -F " +
           function + " " + shell_line({program}) + "\n";
}

std::string zsh_completion(const std::string& program, const command_tree& tree,
                           const word_list& applications) {
    const std::string function = as_identifier("_" + program);
    return "#compdef " + shell_line({program}) + "\n" + function +
           "() {\n"
           "    local place=\"\" candidates=\"\" at\n"
           "    for ((at = 2; at < CURRENT; ++at)); do\n" +
           candidate_selection("${words[at]}", tree, applications) +
           "    compadd -- ${=candidates}\n"
           "    _files\n"
           "}\n"
           "compdef " +
           function + " " + shell_line({program}) + "\n";
}

std::string fish_completion(const std::string& program, const command_tree& tree,
                            const word_list& applications) {
    std::string text;
    for (const command_path& each : paths_in(tree)) {
        const std::string head =
            "complete -c " + fish_quoted(program) + " -n " + fish_quoted(fish_condition(each));
        for (const command_tree& sub : each.tree->subs) {
            text +=
                head + " -f -a " + fish_quoted(sub.name) + " -d " + fish_quoted(sub.help) + "\n";
        }
        if (each.tree->name == "completion") text += head + " -f -a 'bash zsh fish'\n";
        for (const std::string& name : applications) {
            if (each.tree->takes_application) text += head + " -a " + fish_quoted(name) + "\n";
        }
        for (const command_tree::flag& flag : each.tree->flags) {
            text += head + " -l " + flag.name.substr(2) + (flag.takes_value ? " -r" : "") + " -d " +
                    fish_quoted(flag.help) + "\n";
        }
    }
    return text;
}

int complete(const session& invocation, const std::string& shell) {
    const command_tree tree = tree_of(*invocation.declared);
    std::vector<std::string> names;
    for (const application& each : invocation.applications) names.push_back(each.name);
    const std::string program = std::filesystem::path(invocation.program).filename();
    if (shell == "bash") print(bash_completion(program, tree, names));
    if (shell == "zsh") print(zsh_completion(program, tree, names));
    if (shell == "fish") print(fish_completion(program, tree, names));
    return exit_code::holds;
}

}  // namespace

void add_completion(declaration& parser, session& invocation) {
    declaration command = parser.sub("completion", "Print a completion script for a shell");
    command.example("source <(" + invocation.program + " completion bash)");
    auto& shell = command.runs<std::string>(invocation, complete);
    command.choice({"SHELL", "", "bash, zsh or fish", true}, {"bash", "zsh", "fish"}, shell);
}

}  // namespace partita::cli
