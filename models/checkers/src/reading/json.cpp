#include <algorithm>

#include <partita/text/json.hpp>

#include "records.hpp"

namespace partita::detail {
namespace {

history_value value_of(json_value& json) {
    if (const bool* const flag = std::get_if<bool>(&json.is)) return {*flag};
    if (const auto* const number = std::get_if<std::int64_t>(&json.is)) return {*number};
    if (const auto* const number = std::get_if<std::uint64_t>(&json.is))
        return {std::to_string(*number)};
    if (const auto* const digits = std::get_if<json_digits>(&json.is))
        return number_value(digits->text);
    if (auto* const text = std::get_if<std::string>(&json.is)) return {std::move(*text)};
    history_values values;
    if (auto* const members = std::get_if<json_value::object>(&json.is)) {
        values.reserve(members->size());
        for (json_member& each : *members)
            values.push_back(pair_value({std::move(each.key)}, value_of(each.value)));
        return map_value(std::move(values));
    }
    auto* const list = std::get_if<json_value::list>(&json.is);
    if (list == nullptr) return {};
    values.reserve(list->size());
    for (json_value& each : *list) values.push_back(value_of(each));
    return {std::move(values)};
}

/// The size of the object, array or string at the start of the text; otherwise that of the line.
std::size_t value_size(std::string_view text) {
    std::size_t depth = 0;
    bool in_string = false;
    for (std::size_t index = 0; index < text.size(); ++index) {
        const char next = text[index];
        if (next == '"') in_string = !in_string;
        if (in_string && next == '\\') ++index;
        if (next == '\n' && (in_string || depth == 0)) return index;
        if (in_string) continue;
        if (next == '{' || next == '[') ++depth;
        const bool closes = depth > 0 && (next == '}' || next == ']');
        if (closes) --depth;
        if (depth == 0 && (closes || next == '"')) return index + 1;
    }
    return text.size();
}

/// Parses one event at a time, so that a large array needs no more memory than JSON lines do.
class json_records {
   public:
    json_records(std::string_view text, const history_bounds& bounds)
        : text_(text), rest_(text), bounds_(bounds) {}

    void read(const record_sink& sink) {
        std::size_t array_line = 0;
        for (skip_separators(); !rest_.empty(); skip_separators()) {
            if (rest_.front() == (array_line == 0 ? '[' : ']')) {
                array_line = array_line == 0 ? line_ : 0;
                advance(1);
                continue;
            }
            record_.entries.clear();
            record_.line = line_;
            const bool is_comment = rest_.starts_with('#') || rest_.starts_with("//") ||
                                    rest_.starts_with("--") || rest_.starts_with("==");
            advance(is_comment ? rest_.find('\n') : read_record());
            sink(record_);
        }
        if (array_line != 0) throw history_error{array_line, "unterminated list of events"};
    }

   private:
    void skip_separators() { advance(rest_.find_first_not_of(" \t\r\n,")); }
    void advance(std::size_t bytes) {
        const std::string_view part = rest_.substr(0, bytes);
        line_ += static_cast<std::size_t>(std::ranges::count(part, '\n'));
        rest_.remove_prefix(part.size());
    }

    /// Returns its size.
    std::size_t read_record() {
        const std::size_t size = value_size(rest_);
        const std::string_view part = rest_.substr(0, std::min(size, bounds_.event_bytes_max));
        auto json = parse_json(part, {.depth_max = bounds_.depth_max + 1});
        if (size > part.size() && (json || json.error().position >= part.size()))
            refuse("an event of more than " + std::to_string(part.size()) + " bytes");
        if (!json) refuse(json.error());
        if (std::holds_alternative<std::string>(json->is)) return size;  // a marker
        auto* const members = std::get_if<json_value::object>(&json->is);
        if (members == nullptr) refuse("expected an object, found " + to_text(value_of(*json)));
        for (json_member& each : *members)
            record_.entries.emplace_back(std::move(each.key), value_of(each.value));
        return size;
    }

    [[noreturn]] void refuse(std::string reason) const {
        throw history_error{line_, std::move(reason)};
    }
    [[noreturn]] void refuse(const json_fault& fault) {
        if (fault.what == json_fault::kind::depth)
            refuse("values nested deeper than " + std::to_string(bounds_.depth_max));
        advance(std::max<std::size_t>(fault.position, 1) - 1);
        if (fault.what == json_fault::kind::number_out_of_range) refuse("number out of range");
        const std::string_view before = text_.substr(0, text_.size() - rest_.size());
        std::string reason =
            "not JSON at column " + std::to_string(before.size() - before.rfind('\n'));
        if (line_ != record_.line)
            reason += ", in the event of line " + std::to_string(record_.line);
        refuse(reason);
    }

    std::string_view text_;
    std::string_view rest_;
    const history_bounds& bounds_;
    std::size_t line_ = 1;
    history_record record_;
};

}  // namespace

void read_json_records(std::string_view text, const history_bounds& bounds,
                       const record_sink& sink) {
    json_records(text, bounds).read(sink);
}

}  // namespace partita::detail
