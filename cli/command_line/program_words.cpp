#include "program_words.hpp"

#include <string_view>
#include <utility>

#include <CLI/CLI.hpp>

#include <cli/report/failure.hpp>
#include <partita/text/quote.hpp>

namespace partita::cli {

void declare_variables(const session& invocation, CLI::App& root) {
    if (!find_application(invocation, "program")) return;
    // with_program_target() has taken those that have a program.
    const auto refuse = [](const std::string&) {
        throw failure("--env: expected a program after --; a cluster file has the line `env:`");
    };
    for (const char* const name : program_commands) {
        root.get_subcommand(name)
            ->add_option_function<std::string>(
                std::string(variable_flag), refuse,
                "A variable for the program after --, by default with your value; schedules store "
                "it, except for secret:NAME and names such as API_TOKEN; may be repeated")
            ->option_text("NAME[=VALUE]")
            ->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
    }
}

}  // namespace partita::cli
