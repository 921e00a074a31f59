// Vitest. Its files run one after the other.

#include <entrances/suites/runners/plugin.hpp>
#include <entrances/suites/runners/test_machine.hpp>
#include <partita/text/list.hpp>

namespace partita::engine::suites {
namespace {

constexpr const char* vitest_coverage_off = "--coverage.enabled=false";

word_list with_vitest_plugin(const word_list& command,
                             const plugin_finder& path_of = absolute_plugin) {
    path_of("partita_protocol");
    const std::string reporter = path_of("partita_vitest");
    return with_options(command, {"--run", "--no-file-parallelism", vitest_coverage_off,
                                  "--reporter=default", "--reporter=" + reporter});
}

word_list with_vitest_order(const word_list& command, std::uint32_t order) {
    if (order == 0) return command;
    return with_options(without_option(command, "--sequence.seed"),
                        {"--sequence.shuffle.tests", "--sequence.seed=" + std::to_string(order)});
}

}  // namespace

bool is_vitest(const word_list& command) {
    return names_program(command, {"vitest", "vitest.mjs"});
}

test_suite list_vitest(const word_list& command) {
    const word_list variables = user_variables({"NODE_OPTIONS"});
    const auto own_command_of = [command](const std::vector<plugin_test>& tests,
                                          std::uint32_t order) {
        // Older versions begin a full name with a blank.
        const std::string pattern = "^ ?(" + joined_names(titles_of(tests), regex_for, "|") + ")$";
        return with_vitest_order(with_options(command, {"--run", "-t", pattern}), order);
    };
    test_suite suite{.tests = {}, .notes = {"the files of Vitest run one after the other"}};
    add_plugin_group(suite,
                     {.name = "vitest",
                      .variables = variables,
                      .coverage_off = vitest_coverage_off,
                      .can_retry = true,
                      .with_order = with_vitest_order,
                      .own_command_of = own_command_of},
                     lists_of(with_vitest_plugin(command), variables).front());
    return suite;
}

word_list observed_vitest(const word_list& command) { return with_vitest_plugin(command); }

followed_suite follow_vitest(const word_list& command, test_machine& machine) {
    return followed_by_plugin("vitest", with_vitest_plugin(command, machine.plugin_paths()));
}

}  // namespace partita::engine::suites
