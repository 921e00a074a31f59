#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <cli/options/files.hpp>

namespace CLI {
class App;
}

namespace partita::cli {

struct number_range {
    std::uint64_t least = 0;
    std::uint64_t most = UINT64_MAX;
};

/// Declares the arguments of a sub-command and hides CLI11. Parses more strictly than CLI11: signs,
/// spaces, other bases, overflow and trailing characters are rejected with an error that names the
/// flag, the value and the expected form.
///
/// Each `target` must stay valid until the command line has been parsed.
class declaration {
   public:
    explicit declaration(CLI::App& command) : command_(&command) {}

    /// A sub-command of this one. `example` is printed below its --help.
    declaration sub(const std::string& name, const std::string& help, const std::string& example);
    /// Requires one of this command's sub-commands.
    void needs_sub();
    /// Called when the command line names this sub-command.
    void chosen(std::function<void()>);
    /// If this sub-command is named, the session runs `action([invocation,] *arguments)`.
    void runs(auto& invocation, auto arguments, auto action) {
        const auto call = [&, arguments, action] {
            if constexpr (std::is_invocable_v<decltype(action), decltype(*arguments)>) {
                return action(*arguments);
            } else {
                return action(invocation, *arguments);
            }
        };
        chosen([&invocation, call] { invocation.chosen = call; });
    }

    struct value {
        std::string name;  ///< `--nodes`, or `APP` for a positional argument
        /// placeholder in --help; empty for a positional argument
        std::string shown;
        std::string about;
        bool required = false;
    };
    /// `target` is a string or an optional one.
    void word(const value& argument, auto& target) {
        take(argument, [&target](const std::string& text) { target = text; });
    }
    /// A word that may name a file, and that printed commands repeat; see as_operand().
    void path(const value& argument, auto& target) {
        take(argument, [&target](const std::string& text) { target = as_operand(text); });
    }
    /// May be given more than once.
    void words(const value&, std::vector<std::string>& target);
    /// One of `choices`.
    void choice(const value&, const std::vector<std::string>& choices, std::string& target);
    void number(const value&, const number_range&, std::optional<std::uint64_t>& target);
    void number(const value&, const number_range&, std::uint64_t& target);
    void duration(const value&, std::chrono::nanoseconds least, std::chrono::nanoseconds most,
                  std::optional<std::chrono::nanoseconds>& target);
    void toggle(const std::string& name, const std::string& help, bool& target);

   private:
    void take(const value&, const std::function<void(const std::string&)>& read);
    CLI::App* command_;
};

/// The declared commands, for shell completion.
struct command_tree {
    std::string name;
    std::string about;
    struct flag {
        std::string name;  ///< `--nodes`
        std::string about;
        bool takes_value = false;
    };
    std::vector<flag> flags;
    bool takes_application = false;  ///< as a positional argument
    std::vector<command_tree> subs;
};
[[nodiscard]] command_tree tree_of(const CLI::App&);

}  // namespace partita::cli
