// The value of a secret is an input of a trial, as a file is. A counterexample has its digest.

#include <cstdlib>

#include <partita/text/secrets.hpp>

namespace partita {

std::optional<std::string> add_marked_variables(std::string_view text, secret_values& values) {
    std::optional<std::string> missing;
    for (const std::string& name : marked_names(text)) {
        if (values.contains(name)) continue;
        if (const char* const value = std::getenv(name.c_str());
            value != nullptr && *value != '\0') {
            remember_secret(name, values[name] = value);
        } else if (!missing) {
            missing = name;
        }
    }
    return missing;
}

}  // namespace partita
