#include <partita/text/json.hpp>

#include <algorithm>
#include <cstdio>
#include <optional>

#include <nlohmann/json.hpp>

#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/utf8.hpp>

namespace partita {
namespace {

constexpr std::uint64_t signed_max = std::numeric_limits<std::int64_t>::max();

std::string path_step(std::string_view key) {
    constexpr std::string_view plain =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789";
    const bool is_plain =
        !key.empty() && key.size() <= 32 && key.find_first_not_of(plain) == std::string_view::npos;
    return is_plain ? '.' + std::string(key) : '[' + shown(key) + ']';
}

/// Returns the path from `root` to `target`, or nullopt if it is not a descendant.
std::optional<std::string> steps_to(const json_value& root, const json_value& target) {
    if (&root == &target) return "";
    if (const auto* const list = std::get_if<json_value::list>(&root.is)) {
        for (std::size_t index = 0; index < list->size(); ++index) {
            const auto rest = steps_to((*list)[index], target);
            if (rest) return '[' + std::to_string(index) + ']' + *rest;
        }
    } else if (const auto* const members = std::get_if<json_value::object>(&root.is)) {
        for (const json_member& each : *members) {
            const auto rest = steps_to(each.value, target);
            if (rest) return path_step(each.key) + *rest;
        }
    }
    return std::nullopt;
}

std::string path_of(const json_value& root, const json_value& target) {
    return "$" + steps_to(root, target).value_or("");
}

/// A SAX handler that builds the value. A callback stops the parse by setting `fault` and returning
/// false.
class json_builder final : public nlohmann::json_sax<nlohmann::json> {
   public:
    json_builder(std::string_view text, const json_bounds& bounds) : text_(text), bounds_(bounds) {}

    json_value root;
    json_fault fault;

    bool null() override { return add({}) != nullptr; }
    bool boolean(bool value) override { return add({value}) != nullptr; }
    bool number_integer(number_integer_t value) override { return add({value}) != nullptr; }
    bool number_unsigned(number_unsigned_t value) override {
        if (value > signed_max) return add({value}) != nullptr;
        return add({static_cast<std::int64_t>(value)}) != nullptr;
    }
    bool number_float(number_float_t, const string_t& digits) override {
        return add({json_digits{digits}}) != nullptr;
    }
    bool string(string_t& value) override { return add({std::move(value)}) != nullptr; }
    bool binary(binary_t&) override { return false; }  // never occurs in JSON text

    bool start_object(std::size_t) override {
        json_value::object members;
        members.reserve(8);  // most have a few
        return open({std::move(members)});
    }
    bool start_array(std::size_t) override { return open({json_value::list()}); }
    bool end_object() override { return close(); }
    bool end_array() override { return close(); }

    bool key(string_t& name) override {
        auto& members = std::get<json_value::object>(open_.back()->is);
        if (members.size() >= bounds_.elements_max) {
            return refuse_size(bounds_.elements_max, " keys");
        }
        members.push_back({std::move(name), {}});
        return true;
    }

    bool parse_error(std::size_t position, const std::string&,
                     const nlohmann::json::exception& reason) override {
        constexpr int number_overflow = 406;  // the library's error id for 1e400
        const bool is_number = reason.id == number_overflow;
        const auto prefix = text_.substr(0, position == 0 ? 0 : position - 1);
        const auto line = std::count(prefix.begin(), prefix.end(), '\n') + 1;
        const auto column = prefix.size() - (prefix.rfind('\n') + 1) + 1;  // npos + 1 is 0
        fault = {is_number ? json_fault::kind::number_out_of_range : json_fault::kind::syntax,
                 position,
                 ":" + std::to_string(line) + ":" + std::to_string(column) + ": " +
                     (is_number ? "a number that is out of range"
                                : "not JSON: " + reason_of(reason.what()))};
        return false;
    }

   private:
    /// Strips the leading position and trailing raw bytes from the library's message.
    static std::string reason_of(std::string_view message) {
        const auto column = message.find("column ");
        const auto colon = message.find(": ", column == std::string_view::npos ? 0 : column);
        const auto reason = colon == std::string_view::npos ? message : message.substr(colon + 2);
        return std::string(reason.substr(0, reason.find("; last read: ")));
    }

    bool refuse_size(std::size_t limit, const char* noun) {
        fault = {
            json_fault::kind::size, 0,
            ": " + path_of(root, *open_.back()) + ": more than " + std::to_string(limit) + noun};
        return false;
    }

    /// Returns the size limit of the innermost open array, which depends on its key.
    [[nodiscard]] std::size_t elements_max() const {
        const auto* const parent =
            open_.size() < 2 ? nullptr
                             : std::get_if<json_value::object>(&open_[open_.size() - 2]->is);
        for (const auto& [key, limit] : bounds_.elements_max_under) {
            if (parent != nullptr && parent->back().key == key) return limit;
        }
        return bounds_.elements_max;
    }

    /// Adds a value to the open container. Returns null if that exceeds a bound.
    json_value* add(json_value value) {
        if (open_.empty()) return &(root = std::move(value));
        if (auto* const members = std::get_if<json_value::object>(&open_.back()->is)) {
            return &(members->back().value = std::move(value));
        }
        auto& list = std::get<json_value::list>(open_.back()->is);
        if (list.size() >= elements_max()) {
            refuse_size(elements_max(), " elements");
            return nullptr;
        }
        return &list.emplace_back(std::move(value));
    }

    bool open(json_value empty) {
        json_value* const value = add(std::move(empty));
        if (value == nullptr) return false;
        if (open_.size() == bounds_.depth_max) {
            fault = {json_fault::kind::depth, 0,
                     ": " + path_of(root, *value) + ": nested deeper than " +
                         std::string(bounds_.noun) + " is"};
            return false;
        }
        open_.push_back(value);
        return true;
    }

    bool close() {
        open_.pop_back();
        return true;
    }

    std::string_view text_;
    const json_bounds& bounds_;
    std::vector<json_value*> open_;  // stable: a parent does not grow while its child is open
};

/// Formats a value for an error message.
std::string error_text(const json_value& value) {
    if (const auto* const text = std::get_if<std::string>(&value.is)) return shown(*text);
    if (const auto* const digits = std::get_if<json_digits>(&value.is)) return shown(digits->text);
    if (const auto* const flag = std::get_if<bool>(&value.is)) return *flag ? "true" : "false";
    if (const auto* const number = std::get_if<std::int64_t>(&value.is)) {
        return std::to_string(*number);
    }
    if (const auto* const number = std::get_if<std::uint64_t>(&value.is)) {
        return std::to_string(*number);
    }
    if (std::holds_alternative<json_value::list>(value.is)) return "an array";
    return std::holds_alternative<json_value::object>(value.is) ? "an object" : "null";
}

}  // namespace

tl::expected<json_value, json_fault> parse_json(std::string_view text, const json_bounds& bounds) {
    if (text.size() > bounds.bytes_max) {
        return tl::unexpected(
            json_fault{json_fault::kind::size, 0,
                       ":1:1: more than " + std::to_string(bounds.bytes_max) + " bytes"});
    }
    json_builder builder(text, bounds);
    if (!nlohmann::json::sax_parse(text.begin(), text.end(), &builder)) {
        return tl::unexpected(std::move(builder.fault));
    }
    return std::move(builder.root);
}

json_reader json_reader::below(const json_value& part) const {
    json_reader reader = *this;
    reader.value_ = &part;
    return reader;
}

void json_reader::refuse(const std::string& message, error_code code) const {
    throw json_refusal(
        {code, std::string(source_) + ": " + path_of(*root_, *value_) + ": " + message});
}

void json_reader::expected(const std::string& expectation) const {
    const bool is_other_number = std::holds_alternative<json_digits>(value_->is);
    refuse("expected " + (is_other_number ? "a 64-bit integer" : expectation) + ", found " +
           error_text(*value_));
}

bool json_reader::is_null() const { return std::holds_alternative<std::monostate>(value_->is); }

const std::string& json_reader::text() const {
    const auto* const text = std::get_if<std::string>(&value_->is);
    if (text == nullptr) expected("a string");
    return *text;
}

std::int64_t json_reader::count() const {
    const auto* const number = std::get_if<std::int64_t>(&value_->is);
    if (number == nullptr || *number < 0) expected("an integer from 0 to 2^63 - 1");
    return *number;
}

std::vector<json_reader> json_reader::items() const {
    const auto* const list = std::get_if<json_value::list>(&value_->is);
    if (list == nullptr) expected("an array");
    std::vector<json_reader> all;
    all.reserve(list->size());
    for (const json_value& each : *list) all.push_back(below(each));
    return all;
}

const json_value::object& json_reader::object() const {
    const auto* const members = std::get_if<json_value::object>(&value_->is);
    if (members == nullptr) expected("an object");
    return *members;
}

std::vector<std::pair<std::string_view, json_reader>> json_reader::members() const {
    std::vector<std::pair<std::string_view, json_reader>> all;
    for (const json_member& each : object()) all.emplace_back(each.key, below(each.value));
    return all;
}

bool json_reader::has(std::string_view key) const {
    return std::ranges::count(object(), key, &json_member::key) != 0;
}

json_reader json_reader::operator[](std::string_view key) const {
    const json_value* member = nullptr;
    for (const json_member& each : object()) {
        if (each.key != key) continue;
        if (member != nullptr) refuse("the key " + shown(key) + " is given twice");
        member = &each.value;
    }
    if (member == nullptr) refuse("the key " + shown(key) + " is missing");
    return below(*member);
}

void json_reader::expect_keys(std::initializer_list<std::string_view> required,
                              std::initializer_list<std::string_view> optional) const {
    for (const std::string_view key : required) (void)(*this)[key];
    for (const json_member& each : object()) {
        if (std::ranges::count(required, each.key) + std::ranges::count(optional, each.key) == 0)
            refuse("the key " + shown(each.key) + " is unknown");
    }
}

std::string json_quoted(std::string_view text) {
    using nlohmann::json;
    std::string quoted = json(text).dump(-1, ' ', false, json::error_handler_t::replace);
    if (std::ranges::all_of(quoted, [](char byte) { return byte >= ' ' && byte <= '~'; }))
        return quoted;
    // JSON is also printed to terminals. All characters that are not legible have 16 bits.
    std::string safe;
    for (std::string_view rest = quoted; !rest.empty();) {
        const utf8_letter character = first_letter(rest);
        if (is_legible(character.code)) {
            safe += rest.substr(0, character.size);
        } else {
            const std::string digits = to_hex(std::uint64_t{character.code});
            safe += "\\u" + digits.substr(digits.size() - 4);
        }
        rest.remove_prefix(character.size);
    }
    return safe;
}

json_object& json_object::raw(std::string_view key, std::string_view value) {
    members_.append(members_.empty() ? "" : ",").append(json_quoted(key)).append(":").append(value);
    return *this;
}

json_object& json_object::text(std::string_view key, std::string_view value) {
    return raw(key, json_quoted(value));
}

json_object& json_object::number(std::string_view key, std::uint64_t value) {
    return raw(key, std::to_string(value));
}

json_object& json_object::signed_number(std::string_view key, std::int64_t value) {
    return raw(key, std::to_string(value));
}

json_object& json_object::real(std::string_view key, double value) {
    char digits[64];
    std::snprintf(digits, sizeof digits, "%.3f", value);
    return raw(key, digits);
}

json_object& json_object::flag(std::string_view key, bool value) {
    return raw(key, value ? "true" : "false");
}

std::string json_array(const std::vector<std::string>& values) {
    return "[" + joined(values, ",") + "]";
}

std::string json_texts(const std::vector<std::string>& texts) {
    return "[" + joined_names(texts, json_quoted, ",") + "]";
}

std::string json_numbers(const std::vector<std::uint64_t>& numbers) {
    const auto digits = [](std::uint64_t number) { return std::to_string(number); };
    return "[" + joined_names(numbers, digits, ",") + "]";
}

}  // namespace partita
