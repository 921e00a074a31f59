// Any other runner: with --list and --run, or as one program.

#include <algorithm>

#include <entrances/suites/runners/plugin.hpp>
#include <partita/text/encoding.hpp>
#include <partita/text/failure.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/shell_words.hpp>

namespace partita::engine::suites {
namespace {

constexpr std::string_view name_mark = "{}";

/// No shell reads the command, so that a name is never more than a part of one word.
word_list run_pattern_in(const std::string& run) {
    const std::string remedy = R"(; for a shell, write sh -c '... "$0"' {})";
    const auto lines = value_or_throw(spelled_words(run, "--run"));
    if (lines.size() != 1) throw failure("--run: expected one command" + remedy);
    word_list words;
    for (const spelled_word& each : lines.front()) {
        if (each.unquoted.find_first_of("|&;<>$`") != std::string::npos)
            throw failure("--run: found " + shown(each.text) +
                          ", expected only a program and its arguments" + remedy);
        const bool is_script = words.size() > 1 && words.back().starts_with('-') &&
                               words.back().ends_with('c') &&
                               words[words.size() - 2].ends_with("sh");
        if (is_script && each.text.find(name_mark) != std::string::npos)
            throw failure("--run: the shell would take the name of a test for code" + remedy);
        words.push_back(each.text);
    }
    const auto has_mark = [](const std::string& it) {
        return it.find(name_mark) != std::string::npos;
    };
    if (std::ranges::none_of(words, has_mark)) words.emplace_back(name_mark);
    return words;
}

std::string with_test_name(std::string word, const std::string& name) {
    for (std::size_t next = word.find(name_mark); next != std::string::npos;
         next = word.find(name_mark, next + name.size()))
        word.replace(next, name_mark.size(), name);
    return word;
}

}  // namespace

test_suite list_by_command(const std::string& list, const std::string& run,
                           command_observer observe) {
    const word_list pattern = run_pattern_in(run);
    const auto listing = decode_text(output_of({"sh", "-c", list}));
    if (!listing) throw failure("--list: " + listing.error().message);
    test_suite suite;
    for (std::string name : lines_in(listing->text)) {
        name.erase(name.find_last_not_of(" \t") + 1).erase(0, name.find_first_not_of(" \t"));
        // Most runners announce a test by its name, on their output or to another process.
        listed_test test{.runner = "command " + one_line_of(pattern),
                         .name = name,
                         .command = {},
                         .body = name,
                         .is_body_guessed = true};
        for (const std::string& each : pattern) test.command.push_back(with_test_name(each, name));
        if (observe(test.command)) {
            for (std::string& each : test.command) each = with_simulated_paths(each);
            test.command.insert(test.command.begin(), observing_variable);
            test.body = plugin_body;
            test.is_body_guessed = false;
            test.read_report = read_plugin_report;
        }
        suite.tests.push_back(std::move(test));
    }
    return suite;
}

listed_test whole_program(const word_list& command) {
    word_list name = command;
    for (std::size_t index = 1; index < name.size(); ++index)
        name[index] = masked_argument(name[index]);
    return {.runner = whole_program_runner,
            .name = one_line_of(name),
            .command = command,
            .is_whole_program = true};
}

}  // namespace partita::engine::suites
