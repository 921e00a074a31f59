#include <memory>

#include <cli/options/completion.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include "commands.hpp"

namespace partita::cli {
namespace {

int complete(const session& invocation, const std::string& shell) {
    const command_tree tree = tree_of(*invocation.declared);
    std::vector<std::string> names;
    for (const application& each : invocation.applications) names.push_back(each.name);
    if (shell == "bash") print(bash_completion(invocation.program, tree, names));
    if (shell == "zsh") print(zsh_completion(invocation.program, tree, names));
    if (shell == "fish") print(fish_completion(invocation.program, tree, names));
    return exit_code::holds;
}

}  // namespace

void add_completion(declaration& parser, session& invocation) {
    const auto shell = std::make_shared<std::string>();
    declaration command = parser.sub("completion", "Print a completion script for a shell",
                                     "source <(" + invocation.program + " completion bash)");
    command.choice({"SHELL", "", "bash, zsh or fish", true}, {"bash", "zsh", "fish"}, *shell);
    command.runs(invocation, shell, complete);
}

}  // namespace partita::cli
