#pragma once

#include <functional>
#include <string>
#include <vector>

/// Short programs of file calls, which run alike on Linux and in Partita. As text, a program is its
/// calls with `;` between them: `write c 0 10; rename c a; fsync .`.
namespace partita::test {

struct file_call {
    std::string verb;
    std::string path;
    std::string other{};  ///< a second path, if the verb has one
    long offset = 0;
    long length = 0;

    bool operator==(const file_call&) const = default;
};
using file_program = std::vector<file_call>;

/// What follows the path.
enum class call_operands : char { none, path, size, range };
struct call_form {
    const char* verb;
    call_operands operands;
    int weight;  ///< among the calls of a generated program
};
[[nodiscard]] const std::vector<call_form>& call_forms();

[[nodiscard]] std::string to_text(const file_program&);
/// Throws std::invalid_argument.
[[nodiscard]] file_program parse_program(const std::string&);

/// The directory in which a program runs.
inline constexpr const char* program_directory = "files";
/// Makes that directory in `parent`, with the files `a` and `b` and the directory `d`.
void set_up_files(const std::string& parent);

/// The verbs `commit` and `flush` stand for what Linux can do on its own at any time.
enum class kernel_work : char { skipped, done };

/// Calls `on_result` after each call, with 0 or its errno. A failed call does not end the program.
void run_program(const file_program&, const std::string& parent, kernel_work,
                 const std::function<void(int)>& on_result);

}  // namespace partita::test
