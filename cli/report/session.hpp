#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <engine/replaying/catalog.hpp>
#include <entrances/crash_test/crash_options.hpp>
#include <entrances/suites/test_suite.hpp>

namespace CLI {
class App;
}

namespace partita {
class socket_node;
}

namespace partita::cli {

class search_extension;
struct search_options;

/// Makes the node join what a source finds, until the returned handle is destroyed.
using discovery_starter = std::function<std::shared_ptr<void>(socket_node&)>;
/// Throws failure if the text names no source.
using discovery_parser = discovery_starter (*)(const std::string& source);

/// One invocation of the program: its applications and the selected sub-command.
struct session : catalog {
    std::string program;  ///< the name it was invoked by

    /// Runs the selected sub-command and returns the exit code.
    std::function<int()> chosen;
    const CLI::App* declared = nullptr;     ///< all sub-commands, for shell completion
    discovery_parser discovery = nullptr;   ///< null: the program does not link it
    search_extension* extension = nullptr;  ///< of a command that delegates to a search
    /// Builds and lists a suite of tests. Null: the program does not link the runners.
    test_suite (*list_suite)(const suite_source&) = nullptr;
    crash_source_maker make_crash_source = nullptr;  ///< null: it links no crash tests
    /// See begin_with_base(). Null: it does not link `regress`.
    std::optional<int> (*check_change)(const session&, search_options&,
                                       const suite_source*) = nullptr;
};

}  // namespace partita::cli
