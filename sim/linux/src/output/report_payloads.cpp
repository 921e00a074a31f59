#include "report_payloads.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <utility>

#include <partita/text/quote.hpp>

namespace partita::detail {
namespace {

constexpr std::string_view json_blanks = " \t\r\n";
constexpr std::string_view sdk_assertion_key = "antithesis_assert";
constexpr std::array<std::string_view, 3> payload_keys{"details", "location", "value"};
/// The keys that can fail a trial, or that change the meaning of those.
constexpr std::array<std::string_view, 4> assertion_keys{"always", "sometimes", "unreachable",
                                                         sdk_assertion_key};
/// What may follow a payload in a report.
constexpr std::array<std::string_view, 15> member_keys{
    "always",  "sometimes", "reachable",   "unreachable",  "ok",
    "hit",     "details",   "location",    "must_hit",     "condition",
    "message", "id",        "assert_type", "display_type", "maximize"};

bool is_among(std::span<const std::string_view> keys, std::string_view key) {
    return std::ranges::find(keys, key) != keys.end();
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

std::size_t after_blanks(std::string_view line, std::size_t position) {
    return std::min(line.find_first_not_of(json_blanks, position), line.size());
}

struct member_start {
    std::string_view key;
    std::size_t value = 0;  ///< its position
};

/// Reads `"KEY":` and the blanks around it.
std::optional<member_start> member_at(std::string_view line, std::size_t position) {
    const std::size_t quote = after_blanks(line, position);
    if (!line.substr(quote).starts_with('"')) return std::nullopt;
    const std::size_t end = line.find('"', quote + 1);
    if (end == line.npos) return std::nullopt;
    const std::size_t colon = after_blanks(line, end + 1);
    if (!line.substr(colon).starts_with(':')) return std::nullopt;
    return member_start{line.substr(quote + 1, end - quote - 1), after_blanks(line, colon + 1)};
}

/// Returns the position of the comma or brace after a value, judging only by its quotes and
/// brackets. Returns the size of the line if there is none.
std::size_t end_of_value(std::string_view line, std::size_t position) {
    std::size_t depth = 0;
    for (bool is_in_string = false; position < line.size(); ++position) {
        const char each = line[position];
        if (is_in_string && each == '\\') {
            ++position;
        } else if (is_in_string || each == '"') {
            is_in_string = is_in_string != (each == '"');
        } else if (depth == 0 && (each == ',' || each == '}')) {
            return position;
        } else if (each == '{' || each == '[') {
            ++depth;
        } else if (depth > 0 && (each == '}' || each == ']')) {
            --depth;
        }
    }
    return line.size();
}

struct payload_span {
    std::size_t start = 0;
    std::size_t end = 0;      ///< see end_of_value()
    std::size_t depth = 1;    ///< the number of objects around it
    bool is_content = false;  ///< of an event or of guidance, whose only member it is
};

/// Stops where the line is no longer a list of members.
std::vector<payload_span> payloads_in(std::string_view line) {
    std::vector<payload_span> payloads;
    std::size_t position = after_blanks(line, 0);
    if (!line.substr(position).starts_with('{')) return payloads;
    std::size_t depth = 1;
    for (bool is_first = true; payloads.size() < payload_keys.size(); is_first = false) {
        const auto member = member_at(line, position + 1);
        if (!member) break;
        const bool opens_message = is_first && line.substr(member->value).starts_with('{');
        if (opens_message && member->key == sdk_assertion_key) {
            position = member->value;
            ++depth;
            continue;
        }
        position = end_of_value(line, member->value);
        const bool is_member = is_among(payload_keys, member->key);
        // With these keys, an object may be an assertion of a wrong form instead of an event.
        const bool has_condition = member->key == "always" || member->key == "sometimes";
        if (is_member || (opens_message && !has_condition))
            payloads.push_back({.start = member->value,
                                .end = position,
                                .depth = depth,
                                .is_content = !is_member});
        if (!line.substr(position).starts_with(',')) break;
    }
    return payloads;
}

std::string replacement_of(std::string_view line, const payload_span& payload) {
    if (payload.is_content) return "{}";
    std::string_view text = line.substr(payload.start, payload.end - payload.start);
    if (text.size() > 1 && text.starts_with('"') && text.ends_with('"'))
        text = text.substr(1, text.size() - 2);
    return json_quoted(without_controls(text, details_bytes_max));
}

/// Replaces each payload that is not JSON, such as `{"ratio": nan}`. Its quotes and brackets must
/// pair up.
std::string with_valid_payloads(std::string_view line) {
    std::string text;
    std::size_t done = 0;
    for (const payload_span& each : payloads_in(line)) {
        // The brackets stand in for the objects around it, which count towards the depth.
        const std::string alone = std::string(each.depth, '[') +
                                  std::string(line.substr(each.start, each.end - each.start)) +
                                  std::string(each.depth, ']');
        if (each.start != each.end && parse_report_json(alone)) continue;
        text.append(line.substr(done, each.start - done)).append(replacement_of(line, each));
        done = each.end;
    }
    return text.append(line.substr(done));
}

/// Where a payload whose quotes or brackets do not pair up may end before the line does: at one of
/// the last members of the line. The earliest is first, so that no member is lost.
std::vector<std::size_t> possible_ends(std::string_view line, const payload_span& payload) {
    std::vector<std::size_t> ends;
    for (auto comma = line.rfind(','); !payload.is_content && comma != line.npos &&
                                       comma >= payload.start && ends.size() < member_keys.size();
         comma = line.rfind(',', comma - 1)) {
        const auto member = member_at(line, comma + 1);
        if (member && is_among(member_keys, member->key)) ends.insert(ends.begin(), comma);
    }
    return ends;
}

bool has_assertion_key(std::string_view text) {
    for (auto quote = text.find('"'); quote != text.npos; quote = text.find('"', quote + 1)) {
        const auto member = member_at(text, quote);
        if (member && is_among(assertion_keys, member->key)) return true;
    }
    return false;
}

/// The line without its closing braces, as far as it has them.
std::string_view without_closing(std::string_view line, std::size_t braces) {
    for (;; --braces) {
        line = line.substr(0, line.find_last_not_of(json_blanks) + 1);
        if (braces == 0 || !line.ends_with('}')) return line;
        line.remove_suffix(1);
    }
}

}  // namespace

tl::expected<json_value, json_fault> parse_report_json(std::string_view text) {
    constexpr std::size_t depth_max = 256;
    return parse_json(with_quoted_infinities(text), {.noun = "a report", .depth_max = depth_max});
}

std::vector<payload_repair> payload_repairs(std::string_view line) {
    std::vector<payload_repair> repairs;
    const auto add = [&](std::string_view text, std::string_view replaced) {
        if (auto message = parse_report_json(with_valid_payloads(text)))
            repairs.push_back({std::move(*message), has_assertion_key(replaced)});
    };
    add(line, "");
    // The last one is the most likely to be damaged, because the walk has passed the others.
    std::vector<payload_span> payloads = payloads_in(line);
    std::ranges::reverse(payloads);
    for (payload_span payload : payloads) {
        const auto add_with_end = [&](std::size_t end, std::string_view rest) {
            payload.end = std::max(end, payload.start);
            add(std::string(line.substr(0, payload.start)) + replacement_of(line, payload) +
                    std::string(rest),
                line.substr(payload.start, payload.end - payload.start));
        };
        for (const std::size_t end : possible_ends(line, payload))
            add_with_end(end, line.substr(end));
        add_with_end(without_closing(line, payload.depth).size(), std::string(payload.depth, '}'));
    }
    return repairs;
}

bool has_payload(std::string_view line) { return !payloads_in(line).empty(); }

}  // namespace partita::detail
