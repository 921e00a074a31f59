#pragma once

#include <cstddef>
#include <string>
#include <tl/expected.hpp>
#include <tuple>

namespace partita {

/// Why an expected failure happened: a closed set, so that a caller can switch on it.
enum class error_code {
    bad_input,     ///< malformed text, JSON, flag or file
    unknown_name,  ///< an undeclared application, property, fault, option or message
    unsupported,   ///< a newer format or schema than this build reads
    unavailable,   ///< a file or database that cannot be opened, is locked or is out of space
    not_found,     ///< no entry has that identifier
    conflict,      ///< an identifier prefix that fits more than one entry
};

enum class schedule_part { none, app_line, steps, deviations };

/// An expected failure as data. `message` is one line: what is wrong, where (file, line, column),
/// and what was expected instead. It never ends in a full stop or a newline.
struct error {
    error_code code = error_code::bad_input;
    std::string message;
    std::string word{};                        ///< the offending word of the input, if known
    schedule_part part = schedule_part::none;  ///< set by the checks of a parsed schedule
    std::size_t index = 0;                     ///< of that step or deviation, from 0

    /// For `auto [code, message] = error`.
    template <std::size_t Index>
    auto& get() {
        return std::get<Index>(std::tie(code, message));
    }
    template <std::size_t Index>
    const auto& get() const {
        return std::get<Index>(std::tie(code, message));
    }
};

/// A value or an error.
template <typename T>
using result = tl::expected<T, error>;

[[nodiscard]] inline tl::unexpected<error> fail(error_code code, std::string message,
                                                std::string word = {}) {
    return tl::unexpected<error>(error{code, std::move(message), std::move(word)});
}

/// Attributes an error to one part of a schedule.
[[nodiscard]] inline tl::unexpected<error> fail_in(schedule_part part, std::size_t index,
                                                   error cause) {
    cause.part = part;
    cause.index = index;
    return tl::unexpected<error>(std::move(cause));
}

}  // namespace partita

/// @cond
template <>
struct std::tuple_size<partita::error> : std::integral_constant<std::size_t, 2> {};
template <std::size_t Index>
struct std::tuple_element<Index, partita::error>
    : std::tuple_element<Index, std::tuple<partita::error_code, std::string>> {};
/// @endcond
