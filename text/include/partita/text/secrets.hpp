#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Keeps the values of secrets out of all that Partita prints and stores; see
/// docs/programs/secrets.md.
///
/// A *mark* stands for a value: `{secret:TOKEN}`. `{secret:TOKEN:4:10}` stands for ten of its bytes
/// from the fifth on, and `{secret:TOKEN~url}` for the value in another form. Trials have the
/// values, so masking changes no trial.
namespace partita {

/// The values by their names. A name has letters, digits and the signs `_-.`.
using secret_values = std::map<std::string, std::string>;

[[nodiscard]] std::string mark_of(std::string_view name);
/// The names in all marks of the text, without their forms.
[[nodiscard]] std::vector<std::string> marked_names(std::string_view text);
/// Replaces each mark whose name has a value. A text of JSON stays valid, as for masked().
[[nodiscard]] std::string unmasked(std::string_view text, const secret_values&);
/// Two digits. They show that a value has changed, but one in 256 of all values has the same ones.
[[nodiscard]] std::string digest_of_secret(std::string_view name, std::string_view value);

/// Like mask_set::add(), for this process and those that it forks. Requires: no other thread
/// remembers or masks a secret.
bool remember_secret(const std::string& name, const std::string& value,
                     std::string_view ordinary_text = {});
/// The last guard for all that is printed or stored; a program's text needs the functions of
/// masks.hpp first. In JSON it changes only the content of strings.
[[nodiscard]] std::string masked(std::string_view text);

/// Adds the variables of this process that the text has marks for, and declares them. Returns the
/// first name that has no value, or an empty one: CI gives such secrets to foreign pull requests.
std::optional<std::string> add_marked_variables(std::string_view text, secret_values&);

}  // namespace partita
