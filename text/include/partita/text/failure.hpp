#pragma once

#include <stdexcept>
#include <string>
#include <type_traits>
#include <utility>

#include <partita/text/result.hpp>

/// An error as an exception, for code in which no caller but the outermost can handle it. Public
/// functions return a result instead.
namespace partita::detail {

class failure : public std::runtime_error {
   public:
    explicit failure(error cause) : std::runtime_error(cause.message), cause_(std::move(cause)) {}
    /// Bad input, described in one line.
    explicit failure(const std::string& message) : failure(error{error_code::bad_input, message}) {}

    [[nodiscard]] const error& cause() const { return cause_; }

   private:
    error cause_;
};

/// Returns the value or throws failure. `Error` is `error`, or a string in released signatures.
template <typename T, typename Error>
[[nodiscard]] T value_or_throw(tl::expected<T, Error> value) {
    if (!value) throw failure(value.error());
    if constexpr (!std::is_void_v<T>) return std::move(*value);
}

/// The inverse: returns the value of `body()`, or the cause of the failure that it throws.
template <typename Body>
[[nodiscard]] auto as_result(const Body& body) -> result<decltype(body())> {
    try {
        return result<void>().map(body);  // also accepts a body without a value
    } catch (const failure& problem) {
        return tl::unexpected(problem.cause());
    }
}

}  // namespace partita::detail
