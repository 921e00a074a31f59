#include <cli/options/variables.hpp>

#include <algorithm>
#include <cstdlib>
#include <string_view>

#include <cli/report/failure.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/quote.hpp>

namespace partita::cli {

std::string assignment_for(const std::string& argument) {
    constexpr std::string_view secret_prefix = "secret:";
    const bool is_secret = argument.starts_with(secret_prefix);
    const std::string name =
        is_secret ? argument.substr(secret_prefix.size()) : argument.substr(0, argument.find('='));
    const auto is_digit = [](char it) { return it >= '0' && it <= '9'; };
    const auto fits = [&](char it) {
        return it == '_' || is_digit(it) || (it >= 'a' && it <= 'z') || (it >= 'A' && it <= 'Z');
    };
    if (is_secret && name.find('=') != std::string::npos) {
        throw failure("--env: found " + shown(argument.substr(0, argument.find('='))) +
                      " with a value, expected secret:NAME, with the value in the environment");
    }
    if (name.empty() || is_digit(name.front()) || !std::ranges::all_of(name, fits))
        throw failure("--env: found " + shown(name) + ", expected NAME, NAME=VALUE or secret:NAME");
    const char* const value = name != argument && !is_secret ? argument.c_str() + name.size() + 1
                                                             : std::getenv(name.c_str());
    if (value == nullptr) throw failure("--env " + name + ": the variable is not set");
    if (is_secret || (name == argument && *value != '\0' && looks_secret(name, value))) {
        declare_secret(name, value);
        return name + "=" + mark_of(name);
    }
    // A schedule has the command in one line.
    if (std::string_view(value).find('\n') != std::string_view::npos)
        throw failure("--env " + name + ": expected a value of one line");
    return name + "=" + value;
}

}  // namespace partita::cli
