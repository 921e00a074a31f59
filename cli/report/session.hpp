#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <partita/text/result.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/assertion_counts.hpp>

namespace CLI {
class App;
}

namespace partita {
class socket_node;
}

namespace partita::cli {

class search_extension;
struct suite_options;
struct test_suite;

/// Makes the node join what a source finds, until the returned handle is destroyed.
using discovery_starter = std::function<std::shared_ptr<void>(socket_node&)>;
/// Throws failure if the text names no source.
using discovery_parser = discovery_starter (*)(const std::string& source);

/// One invocation of the program: its applications and the selected sub-command.
struct session {
    std::string program;  ///< the name it was invoked by
    std::vector<application> applications;
    /// Runs the selected sub-command and returns the exit code.
    std::function<int()> chosen;
    const CLI::App* declared = nullptr;    ///< all sub-commands, for shell completion
    discovery_parser discovery = nullptr;  ///< null: the program does not link it
    /// The applications of the files read so far, by absolute path; see application::load.
    mutable std::map<std::string, std::shared_ptr<const application>> loaded{};
    search_extension* extension = nullptr;  ///< of a command that delegates to a search
    /// Builds and lists a suite of tests. Null: the program does not link the runners.
    test_suite (*list_suite)(const suite_options&) = nullptr;
};

/// Returns the named application, or an error that lists the valid names.
[[nodiscard]] result<const application*> find_application(const session&, std::string_view name);

/// Returns the application with only this property and the built-in ones (no failures, no
/// deadlock), or an error that lists the valid names.
[[nodiscard]] result<application> focused(const application&, const std::string& property);
/// Only trials show which assertions exist. Throws failure if none has had the one that focused()
/// has selected, so that a misspelt name does not hold.
void check_selected_assertion(const application&, const assertion_counts&);

}  // namespace partita::cli
