#include <cli/options/declaration.hpp>

#include <algorithm>

#include <CLI/CLI.hpp>

#include <partita/schedules/codec.hpp>

#include <cli/report/failure.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>

namespace partita::cli {
namespace {

[[noreturn]] void refuse(const std::string& flag, const std::string& found,
                         const std::string& expected) {
    throw failure(flag + " " + (found.empty() ? "''" : found) + ": expected " + expected);
}

}  // namespace

declaration declaration::sub(const std::string& name, const std::string& help,
                             const std::string& example_arguments) {
    std::string line = example_arguments.empty() ? name : name + " " + example_arguments;
    for (const CLI::App* parent = command_; parent != nullptr; parent = parent->get_parent())
        line.insert(0, parent->get_name() + " ");
    declaration command(*command_->add_subcommand(name, help));
    command.example(line);
    return command;
}

void declaration::example(const std::string& line) { command_->footer("\nExample: " + line); }

void declaration::needs_sub() { command_->require_subcommand(1); }

void declaration::select(session& invocation, std::function<int()> action) {
    command_->callback([&invocation, action = std::move(action)] { invocation.chosen = action; });
}

void declaration::take(const value& argument, const std::function<void(const std::string&)>& read) {
    CLI::Option* const option =
        command_->add_option_function<std::string>(argument.name, read, argument.help);
    option->required(argument.required);
    if (!argument.shown.empty())
        option->option_text(argument.shown + (argument.required ? " REQUIRED" : ""));
    // A repeated flag is ambiguous and probably a mistake.
    option->multi_option_policy(CLI::MultiOptionPolicy::Throw);
}

void declaration::words(const value& argument, std::vector<std::string>& target) {
    CLI::Option* const option = command_->add_option(argument.name, target, argument.help);
    option->required(argument.required);
    if (argument.shown.empty()) return;
    // One value per flag: the next word is a separate argument.
    option->option_text(argument.shown)->allow_extra_args(false);
}

void declaration::describe(const std::string& name, const std::string& help) {
    command_->get_option(name)->description(help);
}

void declaration::choice(const value& argument, const std::vector<std::string>& choices,
                         std::string& target) {
    take(argument, [name = argument.name, choices, &target](const std::string& text) {
        if (std::ranges::count(choices, text) == 0) refuse(name, text, "one of " + joined(choices));
        target = text;
    });
}

std::uint64_t declaration::number_in(const std::string& flag, const std::string& text,
                                     number_range range) {
    if (const auto number = parse_number(text, range.least, range.most)) return *number;
    refuse(flag, text,
           "a number from " + std::to_string(range.least) + " to " + std::to_string(range.most));
}

std::chrono::nanoseconds declaration::duration_in(const std::string& flag, const std::string& text,
                                                  duration_range range) {
    const auto time = parse_duration(text);
    if (time && *time >= range.least && *time <= range.most) return *time;
    refuse(flag, text,
           "a duration from " + to_text(range.least) + " to " + to_text(range.most) +
               (time ? "" : ", with its unit"));
}

void declaration::toggle(const std::string& name, const std::string& help, bool& target) {
    command_->add_flag(name, target, help);
}

command_tree tree_of(const CLI::App& command) {
    command_tree tree;
    tree.name = command.get_name();
    tree.help = command.get_description();
    for (const CLI::Option* each : command.get_options()) {
        for (const std::string& name : each->get_lnames()) {
            tree.flags.push_back({"--" + name, each->get_description(),
                                  each->get_items_expected_max() > 0, each->get_option_text()});
        }
        const std::string positional = each->get_name(true, false);
        tree.takes_application =
            tree.takes_application || positional == "APP" || positional == "TARGET";
    }
    for (const CLI::App* each : command.get_subcommands([](const CLI::App*) { return true; })) {
        if (!each->get_group().empty()) tree.subs.push_back(tree_of(*each));
    }
    return tree;
}

}  // namespace partita::cli
