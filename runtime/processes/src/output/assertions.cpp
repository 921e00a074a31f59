#include <partita/processes/assertions.hpp>

#include <algorithm>
#include <bit>
#include <cstdlib>
#include <optional>

#include <partita/text/json.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>

namespace partita {
namespace {

constexpr std::size_t name_bytes_max = 1'000;
constexpr std::size_t details_bytes_max = 4'000;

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

long double number_in(const json_reader& value) {
    if (const auto* const it = value_as<std::int64_t>(value)) return static_cast<long double>(*it);
    if (const auto* const it = value_as<std::uint64_t>(value)) return static_cast<long double>(*it);
    const auto* const digits = value_as<json_digits>(value);
    if (digits == nullptr) value.expected("a number");
    return std::strtold(digits->text.c_str(), nullptr);
}

std::string name_in(const json_reader& value) {
    if (value.text().empty() || value.text().size() > name_bytes_max)
        value.expected("a name of 1 to 1,000 bytes");
    return without_controls(value.text(), name_bytes_max);
}

/// Empty if the object has no such text.
std::string optional_text(const json_reader& object, std::string_view key) {
    const std::string* const text = object.has(key) ? value_as<std::string>(object[key]) : nullptr;
    return text == nullptr ? "" : without_controls(*text, name_bytes_max);
}

std::string details_in(const json_reader& object) {
    if (!object.has("details") || object["details"].is_null()) return "";
    const std::string text = json_text_of(object["details"].value());
    return text == "{}" ? "" : without_controls(text, details_bytes_max);
}

/// The directory of a source differs between the machines that build it, so it is left out.
std::string location_in(const json_reader& object) {
    if (!object.has("location") || object["location"].is_null()) return "";
    const json_reader location = object["location"];
    if (value_as<std::string>(location) != nullptr) return optional_text(object, "location");
    std::string file = optional_text(location, "file");
    file.erase(0, file.rfind('/') + 1);
    if (!file.empty() && location.has("begin_line")) {
        const auto* const line = value_as<std::int64_t>(location["begin_line"]);
        if (line != nullptr && *line > 0) file += ":" + std::to_string(*line);
    }
    const std::string function = optional_text(location, "function");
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

program_report sdk_guidance(const json_reader& body) {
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
        const bool is_evaluated = (!has_condition || message.has("ok")) &&
                                  (!message.has("hit") || flag_in(message["hit"]));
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
        message.expect_keys({key, "value"});
        const long double value = number_in(message["value"]);
        return program_guidance{name_in(message[key]),
                                score_of(key == "maximize" ? value : -value)};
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

/// Python writes numbers that JSON does not have. They become strings.
std::string with_quoted_infinities(std::string_view line) {
    std::string text;
    bool is_in_string = false;
    while (!line.empty()) {
        std::size_t size = is_in_string && line.front() == '\\' ? 2 : 1;
        if (line.front() == '"') is_in_string = !is_in_string;
        std::string_view quote;
        for (const std::string_view each : {"NaN", "Infinity", "-Infinity"}) {
            if (is_in_string || !line.starts_with(each)) continue;
            size = each.size();
            quote = "\"";
        }
        text.append(quote).append(line.substr(0, size)).append(quote);
        line.remove_prefix(std::min(size, line.size()));
    }
    return text;
}

program_report report_in(const json_reader& message) {
    if (message.has("antithesis_assert")) return sdk_assertion(message["antithesis_assert"]);
    if (message.has("antithesis_guidance")) return sdk_guidance(message["antithesis_guidance"]);
    if (message.has("antithesis_sdk")) return {};
    if (message.has("antithesis_setup") || message.has("setup_complete"))
        return setup_announcement{};
    if (message.has("stop_faults")) return suspension_in(message["stop_faults"]);
    return short_report(message).value_or(logged_event{});
}

}  // namespace

result<program_report> parse_report(std::string_view line) {
    constexpr std::size_t depth_max = 256;
    constexpr std::size_t quoted_bytes_max = 200;
    if (line.find_first_not_of(" \t\r") == std::string_view::npos) return program_report{};
    return read_json(with_quoted_infinities(line),
                     "the report `" + without_controls(line, quoted_bytes_max) + "`",
                     {.noun = "a report", .depth_max = depth_max}, report_in);
}

}  // namespace partita
