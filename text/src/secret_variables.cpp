// The value of a secret is an input of a trial, as a file is.

#include <cstdlib>

#include <partita/text/masks.hpp>

namespace partita {

std::optional<std::string> add_marked_variables(std::string_view text, secret_values& values) {
    std::optional<std::string> missing;
    for (const std::string& name : marked_names(text)) {
        if (values.contains(name)) continue;
        if (const char* const value = std::getenv(name.c_str());
            value != nullptr && *value != '\0') {
            // A value such as `db` may also be the name of a machine in that text.
            const std::string_view word = value;
            const bool is_like_name =
                word.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == word.npos;
            values[name] = word;
            declare_secret(name, values[name],
                           is_like_name && text.find(word) != text.npos ? word : "");
        } else if (!missing) {
            missing = name;
        }
    }
    return missing;
}

}  // namespace partita
