#pragma once

#include <cstddef>
#include <cstdint>
#include <exception>
#include <initializer_list>
#include <limits>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include <partita/text/result.hpp>

/// All JSON input and output. Parsing is strict and bounded. Output has no whitespace and keeps the
/// order of the calls.
namespace partita {

// ---- reading -----------------------------------------------------------------------------------

struct json_member;

/// The source text of a number that is not a 64-bit integer.
struct json_digits {
    std::string text;
    bool operator==(const json_digits&) const = default;
};

/// A JSON value. Members keep their source order, including duplicate keys.
struct json_value {
    using list = std::vector<json_value>;
    using object = std::vector<json_member>;
    /// std::monostate is `null`. An integer is unsigned only above 2^63 - 1.
    std::variant<std::monostate, bool, std::int64_t, std::uint64_t, json_digits, std::string, list,
                 object>
        is;
};

struct json_member {
    std::string key;
    json_value value;
};

/// Parser limits. Input that exceeds one causes an error before any allocation.
struct json_bounds {
    std::string_view noun = "a document";  ///< in `nested deeper than a document is`
    std::size_t bytes_max = std::size_t{1} << 30;
    std::size_t depth_max = 32;  ///< nesting of arrays and objects
    std::size_t elements_max = std::numeric_limits<std::size_t>::max();  ///< per array or object
    /// Overrides `elements_max` for arrays under these keys.
    std::vector<std::pair<std::string_view, std::size_t>> elements_max_under{};
};

/// A parse error: invalid input or an exceeded bound.
struct json_fault {
    enum class kind { syntax, number_out_of_range, depth, size };
    kind what = kind::syntax;
    std::size_t position = 0;  ///< how many bytes had been read
    /// One line to append to the source name: `:3:7: not JSON: ...` or
    /// `: $.steps: more than 5 elements`.
    std::string message;
};

/// Parses one value, which only whitespace may follow.
[[nodiscard]] tl::expected<json_value, json_fault> parse_json(std::string_view text,
                                                              const json_bounds& = {});

/// Thrown by json_reader and caught by read_json().
struct json_refusal : std::exception {
    explicit json_refusal(error reason) : why(std::move(reason)) {}
    [[nodiscard]] const char* what() const noexcept override { return why.message.c_str(); }
    error why;
};

/// Typed access to a value in a document. On a mismatch, functions throw json_refusal with the path
/// of the value: `bad.json: $.steps[3].wait_ns: expected ...`. Cheap to copy; must not outlive the
/// document.
class json_reader {
   public:
    json_reader(const json_value& root, std::string_view source)
        : value_(&root), root_(&root), source_(source) {}

    [[nodiscard]] const json_value& value() const { return *value_; }
    [[nodiscard]] bool is_null() const;
    [[nodiscard]] const std::string& text() const;
    /// An integer from 0 to 2^63 - 1.
    [[nodiscard]] std::int64_t count() const;
    [[nodiscard]] std::vector<json_reader> items() const;

    [[nodiscard]] std::vector<std::pair<std::string_view, json_reader>> members() const;
    [[nodiscard]] bool has(std::string_view key) const;
    /// Returns the value of `key`, which must occur exactly once.
    [[nodiscard]] json_reader operator[](std::string_view key) const;
    /// Requires each `required` key exactly once, and no other keys except `optional` ones.
    void expect_keys(std::initializer_list<std::string_view> required,
                     std::initializer_list<std::string_view> optional = {}) const;

    [[noreturn]] void refuse(const std::string& message, error_code = error_code::bad_input) const;
    /// Throws with the message `expected EXPECTATION, found VALUE`.
    [[noreturn]] void expected(const std::string& expectation) const;

   private:
    [[nodiscard]] const json_value::object& object() const;
    [[nodiscard]] json_reader below(const json_value& part) const;

    const json_value* value_;
    const json_value* root_;  // used to compute the path for errors
    std::string_view source_;
};

/// Parses `text` and returns the result of `read` on the document, or the first error.
/// `source` names the input in errors; syntax errors name line and column.
template <typename Read>
[[nodiscard]] auto read_json(std::string_view text, std::string_view source,
                             const json_bounds& bounds, const Read& read)
    -> result<std::invoke_result_t<Read, const json_reader&>> {
    const auto document = parse_json(text, bounds);
    if (!document) {
        return fail(error_code::bad_input, std::string(source) + document.error().message);
    }
    try {
        return read(json_reader(*document, source));
    } catch (const json_refusal& refusal) {
        return tl::unexpected(refusal.why);
    }
}

// ---- writing -----------------------------------------------------------------------------------

/// Returns a JSON string. Invalid UTF-8 bytes are replaced.
[[nodiscard]] std::string json_quoted(std::string_view);

class json_object {
   public:
    json_object& text(std::string_view key, std::string_view);
    json_object& number(std::string_view key, std::uint64_t);
    json_object& signed_number(std::string_view key, std::int64_t);
    json_object& real(std::string_view key, double);  ///< with three decimals
    json_object& flag(std::string_view key, bool);
    /// `value` is JSON already.
    json_object& raw(std::string_view key, std::string_view value);
    [[nodiscard]] std::string done() const { return "{" + members_ + "}"; }

   private:
    std::string members_;
};

/// Each of `values` must already be JSON.
[[nodiscard]] std::string json_array(const std::vector<std::string>& values);
[[nodiscard]] std::string json_texts(const std::vector<std::string>& texts);
[[nodiscard]] std::string json_numbers(const std::vector<std::uint64_t>& numbers);

}  // namespace partita
