#include <partita/processes/assertions.hpp>

#include <algorithm>
#include <bit>
#include <cstdlib>
#include <optional>

#include <partita/text/encoding.hpp>
#include <partita/text/json.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>

#include "report_payloads.hpp"

namespace partita {
namespace {

constexpr std::size_t name_bytes_max = 1'000;

template <typename Type>
const Type* value_as(const json_reader& value) {
    return std::get_if<Type>(&value.value().is);
}

std::string json_text_of(const json_value& value) {
    if (const auto* const text = std::get_if<std::string>(&value.is)) return json_quoted(*text);
    if (const auto* const flag = std::get_if<bool>(&value.is)) return *flag ? "true" : "false";
    if (const auto* const it = std::get_if<std::int64_t>(&value.is)) return std::to_string(*it);
    if (const auto* const it = std::get_if<std::uint64_t>(&value.is)) return std::to_string(*it);
    if (const auto* const digits = std::get_if<json_digits>(&value.is)) return digits->text;
    if (const auto* const list = std::get_if<json_value::list>(&value.is))
        return "[" + joined_names(*list, json_text_of) + "]";
    const auto* const members = std::get_if<json_value::object>(&value.is);
    if (members == nullptr) return "null";
    const auto member_text = [](const json_member& it) {
        return json_quoted(it.key) + ": " + json_text_of(it.value);
    };
    return "{" + joined_names(*members, member_text) + "}";
}

bool flag_in(const json_reader& value) {
    const bool* const flag = value_as<bool>(value);
    if (flag == nullptr) value.expected("true or false");
    return *flag;
}

std::optional<long double> optional_number(const json_reader& value) {
    if (const auto* const it = value_as<std::int64_t>(value)) return static_cast<long double>(*it);
    if (const auto* const it = value_as<std::uint64_t>(value)) return static_cast<long double>(*it);
    const auto* const digits = value_as<json_digits>(value);
    if (digits == nullptr) return std::nullopt;
    return std::strtold(digits->text.c_str(), nullptr);
}

long double number_in(const json_reader& value) {
    const std::optional<long double> number = optional_number(value);
    if (!number) value.expected("a number");
    return *number;
}

std::string name_in(const json_reader& value) {
    if (value.text().empty() || value.text().size() > name_bytes_max)
        value.expected("a name of 1 to 1,000 bytes");
    return without_controls(value.text(), name_bytes_max);
}

/// The first member with this key. Never refuses: the value need not be an object.
std::optional<json_reader> optional_member(const json_reader& value, std::string_view key) {
    if (value_as<json_value::object>(value) == nullptr) return std::nullopt;
    for (const auto& [name, member] : value.members()) {
        if (name == key) return member;
    }
    return std::nullopt;
}

/// Empty if the object has no such text.
std::string optional_text(const json_reader& object, std::string_view key) {
    const auto member = optional_member(object, key);
    const std::string* const text = member ? value_as<std::string>(*member) : nullptr;
    return text == nullptr ? "" : without_controls(*text, name_bytes_max);
}

std::string details_in(const json_reader& object) {
    const auto details = optional_member(object, "details");
    if (!details || details->is_null()) return "";
    const std::string text = json_text_of(details->value());
    return text == "{}" ? "" : without_controls(text, detail::details_bytes_max);
}

/// The directory of a source differs between the machines that build it, so it is left out.
std::string location_in(const json_reader& object) {
    const auto location = optional_member(object, "location");
    if (!location) return "";
    if (value_as<std::string>(*location) != nullptr) return optional_text(object, "location");
    std::string file = optional_text(*location, "file");
    file.erase(0, file.rfind('/') + 1);
    if (const auto begin = optional_member(*location, "begin_line"); begin && !file.empty()) {
        const auto* const line = value_as<std::int64_t>(*begin);
        if (line != nullptr && *line > 0) file += ":" + std::to_string(*line);
    }
    const std::string function = optional_text(*location, "function");
    return function.empty() || file.empty() ? function + file : function + " (" + file + ")";
}

/// An integer that is ordered as the numbers are.
std::int64_t score_of(long double number) {
    const auto bits = std::bit_cast<std::int64_t>(static_cast<double>(number));
    return bits < 0 ? INT64_MIN - bits : bits;
}

// ---- the messages of Antithesis ----

std::string sdk_name_in(const json_reader& body) {
    return name_in(body[optional_text(body, "message").empty() ? "id" : "message"]);
}

program_report sdk_assertion(const json_reader& body) {
    const std::string& type = body["assert_type"].text();
    if (type != "always" && type != "sometimes" && type != "reachability")
        body["assert_type"].expected("always, sometimes or reachability");
    const bool must_hit = flag_in(body["must_hit"]);
    const bool is_reachability = type == "reachability";
    const bool is_always = is_reachability ? !must_hit : type == "always";
    const bool is_hit = flag_in(body["hit"]);
    return program_assertion{
        .name = sdk_name_in(body),
        .kind = is_always ? assertion_kind::always : assertion_kind::sometimes,
        .must_be_reached = must_hit,
        .is_evaluated = is_hit,
        .condition = is_hit && (is_reachability ? must_hit : flag_in(body["condition"])),
        .location = location_in(body),
        .details = details_in(body)};
}

/// Guidance only steers a search, so it is ignored if it cannot be used. The SDKs write a number
/// that is not finite as null or as a string.
program_report sdk_guidance(const json_reader& body) try {
    if (!flag_in(body["hit"]) || !body.has("guidance_data")) return {};
    const json_reader data = body["guidance_data"];
    long double value = 0;
    if (const std::string& type = body["guidance_type"].text(); type == "numeric") {
        value = number_in(data["left"]) - number_in(data["right"]);
    } else if (type == "boolean") {
        for (const auto& [name, flag] : data.members()) value += flag_in(flag) ? 1 : 0;
    } else {
        return {};
    }
    return program_guidance{sdk_name_in(body),
                            score_of(flag_in(body["maximize"]) ? value : -value)};
} catch (const json_refusal&) {
    return {};
}

// ---- the short form ----

/// Returns nothing if the message has no key of that form.
std::optional<program_report> short_report(const json_reader& message) {
    for (const std::string_view key : {"always", "sometimes", "reachable", "unreachable"}) {
        if (!message.has(key)) continue;
        message.expect_keys({key}, {"ok", "hit", "details", "location"});
        const bool has_condition = key == "always" || key == "sometimes";
        if (!has_condition && message.has("ok"))
            message.expect_keys({key}, {"hit", "details", "location"});
        const bool is_always = key == "always" || key == "unreachable";
        const bool is_evaluated = !message.has("hit") || flag_in(message["hit"]);
        if (has_condition && is_evaluated && !message.has("ok"))
            message.refuse("expected the key ok, or \"hit\": false to declare the assertion");
        return program_assertion{
            .name = name_in(message[key]),
            .kind = is_always ? assertion_kind::always : assertion_kind::sometimes,
            .must_be_reached = key != "unreachable",
            .is_evaluated = is_evaluated,
            .condition = is_evaluated && (has_condition ? flag_in(message["ok"]) : !is_always),
            .location = location_in(message),
            .details = details_in(message)};
    }
    for (const std::string_view key : {"maximize", "minimize"}) {
        if (!message.has(key)) continue;
        message.expect_keys({key, "value"}, {"details", "location"});
        const std::optional<long double> value = optional_number(message["value"]);
        if (!value) return program_report{};
        return program_guidance{name_in(message[key]),
                                score_of(key == "maximize" ? *value : -*value)};
    }
    // A misspelt `always` would otherwise pass as an event, and never fail.
    if (message.has("ok")) message.refuse("found the key ok, expected always or sometimes with it");
    return std::nullopt;
}

program_report suspension_in(const json_reader& seconds) {
    constexpr long double seconds_max = 86'400;
    const long double time = number_in(seconds);
    if (time < 0 || time > seconds_max) seconds.expected("0 to 86400 seconds");
    return fault_suspension{
        std::chrono::duration_cast<duration>(std::chrono::duration<long double>(time))};
}

/// An SDK writes an event as `{NAME: DETAILS}`, and the user selects any name.
bool is_sdk_event(const json_reader& message) {
    const auto members = message.members();
    if (members.size() != 1 || value_as<json_value::object>(members[0].second) == nullptr)
        return false;
    // This is an assertion of a wrong form, which would never fail as an event.
    const auto& [name, content] = members[0];
    return (name != "always" && name != "sometimes") || !content.has("ok");
}

program_report report_in(const json_reader& message) {
    if (message.has("antithesis_assert")) return sdk_assertion(message["antithesis_assert"]);
    if (message.has("antithesis_guidance")) return sdk_guidance(message["antithesis_guidance"]);
    if (message.has("antithesis_sdk")) return {};
    if (message.has("antithesis_setup") || message.has("setup_complete"))
        return setup_announcement{};
    if (is_sdk_event(message)) return logged_event{};
    if (message.has("stop_faults")) return suspension_in(message["stop_faults"]);
    return short_report(message).value_or(logged_event{});
}

result<program_report> report_or_error(const json_value& message, const std::string& source) try {
    return report_in(json_reader(message, source));
} catch (const json_refusal& refusal) {
    return tl::unexpected(refusal.why);
}

}  // namespace

bool quotes_disk_error(const program_assertion& assertion) {
    if (!assertion.is_violated() || assertion.must_be_reached) return false;
    // Go writes the texts of the C library in lower case.
    const std::string details = lower_case(assertion.details);
    return details.find("input/output error") != std::string::npos ||
           details.find("no space left on device") != std::string::npos;
}

result<program_report> parse_report(std::string_view line) {
    constexpr std::size_t quoted_bytes_max = 200;
    if (line.find_first_not_of(" \t\r\n") == std::string_view::npos) return program_report{};
    const std::string source = "the report `" + without_controls(line, quoted_bytes_max) + "`";
    const auto message = detail::parse_report_json(line);
    if (message) return report_or_error(*message, source);
    for (const detail::payload_repair& each : detail::payload_repairs(line)) {
        result<program_report> report = report_or_error(each.message, source);
        if (!report) continue;
        const auto* const assertion = std::get_if<program_assertion>(&*report);
        if (!each.may_hide_assertion || (assertion != nullptr && assertion->is_violated()))
            return report;
    }
    return fail(error_code::bad_input, source + message.error().message);
}

}  // namespace partita
