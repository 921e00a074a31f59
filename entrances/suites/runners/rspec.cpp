// RSpec.

#include <entrances/suites/runners/plugin.hpp>
#include <entrances/suites/runners/test_machine.hpp>

namespace partita::engine::suites {
namespace {

word_list with_rspec_plugin(const word_list& command, const plugin_finder& path_of = put_plugin) {
    return with_options(command, {"--require", path_of("partita_rspec")});
}

word_list with_rspec_order(const word_list& command, std::uint32_t order) {
    if (order == 0) return command;
    return with_options(command, {"--order", "rand:" + std::to_string(order)});
}

}  // namespace

bool is_rspec(const word_list& command) { return names_program(command, {"rspec"}); }

test_suite list_rspec(const word_list& command) {
    const word_list variables = user_variables(
        {"GEM_HOME", "GEM_PATH", "BUNDLE_GEMFILE", "BUNDLE_PATH", "RUBYLIB", "SPEC_OPTS"});
    const auto own_command_of = [command](const std::vector<plugin_test>& tests,
                                          std::uint32_t order) {
        return with_rspec_order(
            with_options(command, {"--example-matches", regex_for_any(titles_of(tests))}), order);
    };
    const auto read_list = [&] { return lists_of(with_rspec_plugin(command), variables).front(); };
    plugin_list list = read_list();
    // RSpec does not say whether it has drawn its seed, or a helper of the tests has set it.
    list.shuffles = list.order != 0 && read_list().order != list.order;
    list.order = 0;  // a fixed seed needs no option
    test_suite suite;
    add_plugin_group(suite,
                     {.name = "rspec",
                      .variables = variables,
                      .can_retry = true,
                      .with_order = with_rspec_order,
                      .own_command_of = own_command_of},
                     list);
    return suite;
}

word_list observed_rspec(const word_list& command) { return with_rspec_plugin(command); }

followed_suite follow_rspec(const word_list& command, test_machine& machine) {
    return followed_by_plugin("rspec", with_rspec_plugin(command, machine.plugin_paths()));
}

}  // namespace partita::engine::suites
