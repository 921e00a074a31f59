#pragma once

#include <optional>
#include <type_traits>
#include <utility>

#include "abi.hpp"

// There is one way to fail: return a negative errno, as a long or in a result.
namespace partita::guest {

/// The error of a call that must wait. The call is repeated from its start when the thread wakes.
/// No errno has this value, and no program sees it.
inline constexpr int blocked = -512;

/// A value or a negative errno. A function that returns a count or nothing returns a long instead.
template <typename Value>
class [[nodiscard]] result {
   public:
    // NOLINTBEGIN(google-explicit-constructor): both are returned without naming the type
    template <std::signed_integral Error>
    result(Error error) : error_(as<int>(error)) {
        GUEST_ASSERT(error < 0);
    }
    template <typename Source>
    requires(!std::is_arithmetic_v<std::remove_cvref_t<Source>> &&
             std::is_constructible_v<Value, Source>)
        // NOLINTNEXTLINE(bugprone-forwarding-reference-overload): the constraint excludes result
        result(Source&& value)
        : value_(std::forward<Source>(value)) {}
    // NOLINTEND(google-explicit-constructor)
    /// For a value that is a number.
    result(std::in_place_t, Value value) : value_(std::move(value)) {}

    /// 0 on success.
    [[nodiscard]] int error() const { return error_; }
    [[nodiscard]] bool ok() const { return error_ == 0; }
    Value& operator*() { return *value_; }
    Value* operator->() { return &*value_; }

   private:
    std::optional<Value> value_;
    int error_ = 0;
};

constexpr int error_of(long value) { return value < 0 ? as<int>(value) : 0; }
constexpr long value_of(long value) { return value; }
template <typename Value>
int error_of(const result<Value>& outcome) {
    return outcome.error();
}
template <typename Value>
Value value_of(result<Value>& outcome) {
    return std::move(*outcome);
}

}  // namespace partita::guest

/// Evaluates a long or a result. Returns its error from the function, or else yields its value.
#define TRY(...) GUEST_TRY_NUMBERED(__COUNTER__, __VA_ARGS__)
#define GUEST_TRY_NUMBERED(number, ...) GUEST_TRY(number, __VA_ARGS__)
#define GUEST_TRY(number, ...)                           \
    ({                                                   \
        auto outcome##number = (__VA_ARGS__);            \
        if (error_of(outcome##number) != 0) [[unlikely]] \
            return error_of(outcome##number);            \
        value_of(outcome##number);                       \
    })
