#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <partita/text/result.hpp>
#include <partita/text/secrets.hpp>
#include <partita/text/shell_words.hpp>

/// The syntax that all lines of a cluster file share: `KEYWORD [NAME]: WORDS`.
namespace partita::detail {

struct cluster_keyword;

struct cluster_line {
    std::size_t number = 0;
    const cluster_keyword* keyword = nullptr;  ///< a row of the table
    std::string name{};                        ///< in lower case; may be empty
    std::vector<std::string> words{};          ///< at least one, unless the row allows none
    /// The same words as they were written. Empty for a pattern that was read as words of a shell,
    /// because the line above seemed to continue.
    std::vector<spelled_word> spelled{};
};

/// Returns the lines after `app processes`, each in the form that its row allows.
[[nodiscard]] result<std::vector<cluster_line>> read_cluster_lines(std::string_view text,
                                                                   const std::string& path);

/// Replaces the marks of secrets. A value is never split into words, or read as syntax.
void unmask_words(std::vector<cluster_line>&, const secret_values&);
/// The error for a mark without a value.
[[nodiscard]] std::string unset_secret_text(const std::string& name);

/// `PATH:LINE: message`, or only the message if there is no file.
[[nodiscard]] tl::unexpected<error> fail_at_line(const std::string& path, std::size_t line,
                                                 const std::string& message);

/// The name of a variable or parameter with which the text begins. May be empty.
[[nodiscard]] std::string_view leading_variable(std::string_view text);

/// Replaces each `${NAME}` that has a value. Does not look into the values.
[[nodiscard]] std::string substituted(std::string_view word,
                                      const std::map<std::string, std::string>& values);

}  // namespace partita::detail
