#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/text/result.hpp>
#include <partita/trials/application.hpp>

namespace CLI {
class App;
}

namespace partita {
class socket_node;
}

namespace partita::cli {

/// Makes the node join what a source finds, until the returned handle is destroyed.
using discovery_starter = std::function<std::shared_ptr<void>(socket_node&)>;
/// Throws failure if the text names no source.
using discovery_parser = discovery_starter (*)(const std::string& source);

/// One call of the program: what it knows, and which sub-command was asked for.
struct session {
    std::string program;  ///< by the name the user calls it
    std::vector<application> applications;
    /// The chosen sub-command, its arguments read; gives the exit code.
    std::function<int()> chosen;
    const CLI::App* declared = nullptr;    ///< all sub-commands, for shell completion
    discovery_parser discovery = nullptr;  ///< null: the program does not link it
};

/// The application of that name, or an error that lists those there are.
[[nodiscard]] result<const application*> find_application(const session&, std::string_view name);

/// The application with that one property only (and the program's own: no failures, no deadlock).
/// An error lists the properties there are.
[[nodiscard]] result<application> focused(const application&, const std::string& property);

}  // namespace partita::cli
