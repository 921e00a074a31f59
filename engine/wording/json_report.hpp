#pragma once

#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include <engine/wording/layout.hpp>
#include <partita/runtime/describe.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/json.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/run.hpp>

/// Prints described structs as JSON. A report is a struct that starts with its inputs, as a base or
/// as fields, and computes its other fields from them. Its description lists the keys in order:
///
///     struct size_report {
///         const schedule& input;
///         std::size_t faults = fault_count(input);
///     };
///     PARTITA_PARTIAL_MESSAGE(size_report, faults)
///
///     print_json(size_report{input});  // {"faults":2}
///
/// Scripts depend on the keys, so do not rename a listed field.
namespace partita::engine {

/// Prints as `null` if empty. An empty std::optional or a null pointer omits its key instead.
template <typename T>
struct nullable {
    std::optional<T> value_or_null;
};

/// Prints the fields of T, if present, as members of the enclosing object.
template <typename T>
struct flattened {
    std::optional<T> group;
};

/// Prints as an object whose keys are known only at run time.
template <typename T>
using keyed = std::vector<std::pair<std::string, T>>;

template <typename T>
[[nodiscard]] std::optional<T> only_if(bool condition, T value) {
    return condition ? std::optional<T>(std::move(value)) : std::nullopt;
}

/// Returns the report on an optional input.
template <typename Report>
[[nodiscard]] std::optional<Report> report_on(const auto& input, const auto&... context) {
    if (!input) return std::nullopt;
    // NOLINTNEXTLINE(cppcoreguidelines-slicing): a report copies only the base that it describes
    return Report{*input, context...};
}

/// Returns one report per input.
template <typename Report>
[[nodiscard]] std::vector<Report> reports_on(const auto& inputs, const auto&... context) {
    std::vector<Report> reports;
    reports.reserve(std::size(inputs));
    for (const auto& each : inputs) reports.push_back(Report{each, context...});
    return reports;
}

[[nodiscard]] std::string to_json(const operation&);
[[nodiscard]] std::string to_json(const trace&);

template <typename T>
void add_member(json_object& object, std::string_view key, const T& value);

/// A to_json overload takes precedence over a description. Enumerators print as their to_text,
/// times in nanoseconds, and floating-point numbers with three decimals.
template <typename T>
[[nodiscard]] std::string as_json(const T& value) {
    if constexpr (requires { to_json(value); }) {
        return to_json(value);
    } else if constexpr (std::is_same_v<T, bool>) {
        return value ? "true" : "false";
    } else if constexpr (std::is_integral_v<T>) {
        return std::to_string(value);
    } else if constexpr (std::is_floating_point_v<T>) {
        return with_decimals(value, 3);
    } else if constexpr (std::is_enum_v<T>) {
        return json_quoted(to_text(value));
    } else if constexpr (std::is_convertible_v<T, std::string_view>) {
        return json_quoted(value);
    } else if constexpr (std::is_same_v<T, node_id>) {
        return json_quoted(value.name());
    } else if constexpr (std::is_same_v<T, duration>) {
        return std::to_string(value.count());
    } else if constexpr (std::is_same_v<T, time_point>) {
        return as_json(value.time_since_epoch());
    } else if constexpr (std::is_pointer_v<T>) {
        return as_json(*value);
    } else if constexpr (requires { value.value_or_null; }) {
        return value.value_or_null ? as_json(*value.value_or_null) : "null";
    } else if constexpr (described<T>) {
        json_object object;
        for_each_field(value, [&](auto key, const auto& field) { add_member(object, key, field); });
        return object.done();
    } else if constexpr (requires { value.begin()->second; }) {
        json_object object;
        for (const auto& [key, member] : value) add_member(object, key, member);
        return object.done();
    } else {
        return "[" + joined_names(value, &as_json<typename T::value_type>, ",") + "]";
    }
}

template <typename T>
void add_member(json_object& object, std::string_view key, const T& value) {
    if constexpr (requires { value.group; }) {
        const auto add = [&](auto name, const auto& field) { add_member(object, name, field); };
        if (value.group) for_each_field(*value.group, add);
    } else if constexpr (requires { *value; }) {
        if (value) object.raw(key, as_json(*value));
    } else {
        object.raw(key, as_json(value));
    }
}

}  // namespace partita::engine
