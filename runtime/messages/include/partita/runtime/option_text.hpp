#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include <partita/runtime/describe.hpp>
#include <partita/runtime/ids.hpp>

// A struct of options, with its PARTITA_MESSAGE line, as text: `active=4,shuffle_every=5s`. Fields
// are numbers, durations, `yes` or `no`, and words.
namespace partita {
namespace detail {

/// Returns false if the text is not a value of that type.
[[nodiscard]] bool read_option(std::string_view text, std::uint32_t& value);
[[nodiscard]] bool read_option(std::string_view text, duration& value);
[[nodiscard]] bool read_option(std::string_view text, bool& value);
[[nodiscard]] bool read_option(std::string_view text, std::string& value);
[[nodiscard]] std::string option_text(std::uint32_t);
[[nodiscard]] std::string option_text(duration);
[[nodiscard]] std::string option_text(bool);
[[nodiscard]] std::string option_text(const std::string&);

}  // namespace detail

/// All options: `active=5, passive=30, ...`.
template <described Options>
[[nodiscard]] std::string all_options_text(const Options& options) {
    std::string text;
    for_each_field(options, [&](std::string_view name, const auto& value) {
        text += text.empty() ? "" : ", ";
        text.append(name).append("=").append(detail::option_text(value));
    });
    return text;
}

/// Formats the options that differ from `defaults`, in the syntax of parse_options.
template <described Options>
[[nodiscard]] std::string options_text(const Options& options, const Options& defaults) {
    std::string text;
    for_each_field(options, [&](std::string_view name, const auto& value) {
        for_each_field(defaults, [&](std::string_view other, const auto& initial) {
            const std::string current = detail::option_text(value);
            if (name != other || current == detail::option_text(initial)) return;
            text += text.empty() ? "" : ",";
            text.append(name).append("=").append(current);
        });
    });
    return text;
}

/// Returns `defaults` with the overrides in `text`, or a one-line error. `Options` may define
/// `std::string_view wrong() const` to report values that are out of range.
template <described Options>
[[nodiscard]] tl::expected<Options, std::string> parse_options(std::string_view text,
                                                               const Options& defaults) {
    Options result = defaults;
    const auto error = [&](std::string_view part, const std::string& expected) {
        return tl::unexpected("'" + std::string(part) + "': expected " + expected);
    };
    for (std::string_view rest = text; !rest.empty();) {
        const std::string_view part = rest.substr(0, rest.find(','));
        rest.remove_prefix(std::min(rest.size(), part.size() + 1));
        const std::size_t sign = part.find('=');
        bool valid = false;
        for_each_field(result, [&](std::string_view name, auto& value) {
            if (sign != part.npos && name == part.substr(0, sign))
                valid = detail::read_option(part.substr(sign + 1), value);
        });
        const std::string choices = all_options_text(defaults);
        if (!valid) return error(part, choices.empty() ? "no options" : "some of " + choices);
    }
    if constexpr (requires { result.wrong(); }) {
        if (!result.wrong().empty())
            return tl::unexpected("expected " + std::string(result.wrong()));
    }
    return result;
}

}  // namespace partita
