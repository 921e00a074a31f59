#pragma once

#include <stdexcept>
#include <string>
#include <utility>

#include <partita/text/result.hpp>

namespace partita::cli {

/// Exit codes of the sub-commands.
enum exit_code : int {
    holds = 0,
    violated = 1,
    bad_input = 2,
    nondeterministic = 3,
    inconclusive = 4
};

/// Bad input. The top level prints it as one line and exits. It is an exception rather than a
/// result because no caller in between can handle it.
class failure : public std::runtime_error {
   public:
    using std::runtime_error::runtime_error;
};

/// Returns the value or throws failure.
template <typename T>
[[nodiscard]] T value_or_throw(result<T> value) {
    if (!value) throw failure(value.error().message);
    return std::move(*value);
}
template <typename T>
[[nodiscard]] T value_or_throw(tl::expected<T, std::string> value) {
    if (!value) throw failure(value.error());
    return std::move(*value);
}
inline void value_or_throw(const result<void>& value) {
    if (!value) throw failure(value.error().message);
}

}  // namespace partita::cli
