#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <cli/report/session.hpp>
#include <engine/replaying/files.hpp>

namespace partita::cli {

using namespace std::chrono_literals;

struct number_range {
    std::uint64_t least = 0;
    std::uint64_t most = UINT64_MAX;
};

struct duration_range {
    std::chrono::nanoseconds least;
    std::chrono::nanoseconds most;
};

/// Declares the arguments of a sub-command and hides CLI11. Parses more strictly than CLI11: signs,
/// spaces, other bases, overflow and trailing characters are rejected with an error that names the
/// flag, the value and the expected form.
///
/// A `target` is a value or an optional one. It must stay valid until the command line is parsed.
class declaration {
   public:
    explicit declaration(CLI::App& command) : command_(&command) {}

    /// Adds a sub-command. Its --help ends with an example that passes it `example_arguments`.
    declaration sub(const std::string& name, const std::string& help,
                    const std::string& example_arguments = "");
    /// Replaces the example with a whole command line.
    void example(const std::string& line);
    /// Requires one of this command's sub-commands.
    void needs_sub();
    /// If this sub-command is named, the session runs `action([invocation,] *arguments)`. Returns
    /// the arguments, for use as targets.
    template <typename Arguments>
    Arguments& runs(session& invocation, auto action,
                    std::shared_ptr<Arguments> arguments = std::make_shared<Arguments>()) {
        select(invocation, [&, arguments, action] {
            if constexpr (std::is_invocable_v<decltype(action), Arguments&>) {
                return action(*arguments);
            } else {
                return action(invocation, *arguments);
            }
        });
        return *arguments;
    }

    struct value {
        std::string name;  ///< `--nodes`, or `APP` for a positional argument
        /// placeholder in --help; empty for a positional argument
        std::string shown;
        std::string help;
        bool required = false;
    };
    void word(const value& argument, auto& target) {
        take(argument, [&target](const std::string& text) { target = text; });
    }
    /// A word that may name a file, and that printed commands repeat; see as_operand().
    void path(const value& argument, auto& target) {
        take(argument, [&target](const std::string& text) { target = as_operand(text); });
    }
    /// A file that the command writes at its end. Fails immediately like check_writable().
    void output(const value& argument, auto& target, const char* prefix = "") {
        take(argument, [prefix, &target](const std::string& text) {
            check_writable(text, prefix);
            target = as_operand(text);
        });
    }
    /// May be given more than once.
    void words(const value&, std::vector<std::string>& target);
    /// One of `choices`.
    void choice(const value&, const std::vector<std::string>& choices, std::string& target);
    void number(const value& argument, number_range range, auto& target) {
        take(argument, [name = argument.name, range, &target](const std::string& text) {
            target = number_in(name, text, range);
        });
    }
    void duration(const value& argument, duration_range range, auto& target) {
        take(argument, [name = argument.name, range, &target](const std::string& text) {
            target = duration_in(name, text, range);
        });
    }
    void toggle(const std::string& name, const std::string& help, bool& target);
    /// Replaces the help of a shared argument that has already been declared.
    void describe(const std::string& name, const std::string& help);

   private:
    static std::uint64_t number_in(const std::string& flag, const std::string& text, number_range);
    static std::chrono::nanoseconds duration_in(const std::string& flag, const std::string& text,
                                                duration_range);
    void select(session&, std::function<int()> action);
    void take(const value&, const std::function<void(const std::string&)>& read);

    CLI::App* command_;
};

/// The declared commands, for shell completion.
struct command_tree {
    std::string name;
    std::string help;
    struct flag {
        std::string name;  ///< `--nodes`
        std::string help;
        bool takes_value = false;
        std::string shown;  ///< the placeholder of the value
    };
    std::vector<flag> flags;
    bool takes_application = false;  ///< as a positional argument
    std::vector<command_tree> subs;
};
[[nodiscard]] command_tree tree_of(const CLI::App&);

}  // namespace partita::cli
