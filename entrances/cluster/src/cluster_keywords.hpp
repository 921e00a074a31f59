#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "cluster_layout.hpp"
#include "cluster_lines.hpp"

/// The table of the keywords of a cluster file. A new keyword takes one row and one function in
/// cluster_keywords.cpp.
namespace partita::detail {

class layout_builder;

/// How the text after the colon is read.
enum class value_syntax : std::uint8_t {
    words,        ///< quoted as in a shell
    command,      ///< the same; they are a program and its arguments
    run_command,  ///< the same; a command may follow the word `run`
    assignments,  ///< the same; each is `NAME=value`, and the line needs no colon
    pattern,      ///< the rest of the line is one word
};

/// Lines take effect by stage, and within a stage in the order of the file. So a line may name a
/// machine that a later line declares.
enum class keyword_stage : std::uint8_t {
    defaults,  ///< of parameters; these lines cannot use one
    roles,     ///< what decides how a machine is numbered, including all lines for its container
    machines,
    workload,    ///< adds machines, according to the others
    operations,  ///< need the workload and all servers; only their commands have placeholders
    phases,    ///< the machine of `setup:` follows the others, whose addresses do not depend on it
    checks,    ///< and so does the machine of the checkers
    settings,  ///< lines for all machines precede those for one, which override them
};

struct cluster_keyword {
    std::string_view word;
    bool takes_name;          ///< before the colon, where it is optional
    std::string_view values;  ///< their form, for messages
    value_syntax syntax;
    bool is_single;  ///< a second line with the same name would replace the first
    keyword_stage stage;
    /// The error needs no file and line. In the stage `settings`, the named machine exists.
    result<void> (*apply)(layout_builder&, const cluster_line&);
    std::string_view name = "[NAME]";  ///< its form, for messages; without brackets, it is needed
    bool may_be_empty = false;         ///< no word follows the colon

    /// `client [NAME]: COMMAND`.
    [[nodiscard]] std::string usage() const;
};

/// The error for a line whose words do not have the form of its keyword.
[[nodiscard]] tl::unexpected<error> bad_values(const cluster_line&);

[[nodiscard]] std::span<const cluster_keyword> cluster_keywords();
/// Returns null for an unknown word.
[[nodiscard]] const cluster_keyword* find_keyword(std::string_view word);

}  // namespace partita::detail
