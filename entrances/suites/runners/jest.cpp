// Jest. Its files run one after the other in one process, as with --runInBand.

#include <algorithm>

#include <entrances/suites/runners/plugin.hpp>
#include <entrances/suites/runners/test_machine.hpp>

namespace partita::engine::suites {
namespace {

constexpr const char* jest_coverage_off = "--collectCoverage=false";

/// Jest refuses --runInBand together with a number of workers.
word_list without_workers(const word_list& command) {
    word_list words = without_option(without_option(command, "--maxWorkers"), "-w");
    std::erase_if(words, [](const std::string& it) { return it == "-i" || it == "--runInBand"; });
    return words;
}

word_list with_jest_plugin(const word_list& command,
                           const plugin_finder& path_of = absolute_plugin) {
    path_of("partita_protocol");
    return with_options(without_workers(command),
                        {"--runInBand", jest_coverage_off, "--watchman=false",
                         "--testRunner=" + path_of("partita_jest."),
                         "--testSequencer=" + path_of("partita_jest_files.")});
}

word_list with_jest_order(const word_list& command, std::uint32_t order) {
    if (order == 0) return command;
    return with_options(without_option(command, "--seed"),
                        {"--randomize", "--seed=" + std::to_string(order)});
}

}  // namespace

bool is_jest(const word_list& command) { return names_program(command, {"jest", "jest.js"}); }

test_suite list_jest(const word_list& command) {
    const word_list variables = user_variables({"NODE_OPTIONS", "NODE_PATH"});
    const auto own_command_of = [command](const std::vector<plugin_test>& tests,
                                          std::uint32_t order) {
        return with_options(with_jest_order(without_workers(command), order),
                            {"-t", regex_for_any(titles_of(tests)), "--runInBand"});
    };
    test_suite suite{.tests = {}, .notes = {"the files of Jest run one after the other"}};
    add_plugin_group(suite,
                     {.name = "jest",
                      .variables = variables,
                      .coverage_off = jest_coverage_off,
                      .can_retry = true,
                      .with_order = with_jest_order,
                      .own_command_of = own_command_of},
                     lists_of(with_jest_plugin(command), variables).front());
    return suite;
}

word_list observed_jest(const word_list& command) { return with_jest_plugin(command); }

followed_suite follow_jest(const word_list& command, test_machine& machine) {
    return followed_by_plugin("jest", with_jest_plugin(command, machine.plugin_paths()));
}

}  // namespace partita::engine::suites
