#include <algorithm>
#include <map>

#include <partita/schedules/codec.hpp>

#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/utf8.hpp>

#include "lexer.hpp"
#include "site_words.hpp"

namespace partita {
namespace {

// JSON strings must be UTF-8, but schedule words may hold any bytes. An invalid byte B >= 0x80 is
// encoded as the private-use character U+EF00 + B. If the word itself contains such a character,
// its bytes are encoded too, to avoid ambiguity.
constexpr char32_t byte_code_points = 0xef00;

bool encodes_byte(char32_t character) {
    return character >= byte_code_points + 0x80 && character <= byte_code_points + 0xff;
}

std::string json_word(std::string_view word) {
    std::string text;
    text.reserve(word.size());
    while (!word.empty()) {
        const utf8_letter character = first_letter(word);
        const bool is_literal = character.size > 0 && !encodes_byte(character.code);
        const std::size_t size = is_literal ? character.size : 1;
        if (is_literal) {
            text += word.substr(0, size);
        } else {
            append_utf8(text, byte_code_points + static_cast<unsigned char>(word.front()));
        }
        word.remove_prefix(size);
    }
    return text;
}

/// Undoes json_word.
std::string plain_word(std::string_view text) {
    std::string word;
    word.reserve(text.size());
    while (!text.empty()) {
        const utf8_letter character = first_letter(text);
        const std::size_t size = std::max<std::size_t>(character.size, 1);
        if (encodes_byte(character.code)) {
            word += static_cast<char>(character.code - byte_code_points);
        } else {
            word += text.substr(0, size);
        }
        text.remove_prefix(size);
    }
    return word;
}

// ---- writing, in the order of the keys ---------------------------------------------------------

std::string json_of(const std::vector<std::string>& words) {
    const auto json_string = [](const std::string& word) { return json_quoted(json_word(word)); };
    return "[" + joined_names(words, json_string, ",") + "]";
}

std::string json_of(const command& input) {
    json_object object;
    object.raw("arguments", json_of(input.arguments));
    if (input.background) object.flag("background", true);
    object.text("name", json_word(input.name)).text("node", json_word(input.node));
    return json_object{}.raw("command", object.done()).done();
}

std::string json_of(const fault_step& input) {
    json_object object;
    object.raw("arguments", json_of(input.arguments)).text("name", json_word(input.name));
    return json_object{}.raw("fault", object.done()).done();
}

std::string json_of(const wait_step& input) {
    return json_object{}.signed_number("wait_ns", input.duration.count()).done();
}
std::string json_of(const await_step&) { return json_object{}.flag("await", true).done(); }
std::string json_of(const check_step& input) {
    return json_object{}.text("check", json_word(input.property)).done();
}

std::string json_of(const deviation& input) {
    return json_object{}
        .text("action", json_word(input.action))
        .raw("arguments", json_of(input.arguments))
        .text("site", json_word(input.site.text()))
        .done();
}

// ---- reading: rejects missing keys, unknown keys and wrong types -------------------------------

std::string read_word(const json_reader& json) { return plain_word(json.text()); }

std::vector<std::string> read_words(const json_reader& json) {
    std::vector<std::string> words;
    for (const json_reader& each : json.items()) words.push_back(read_word(each));
    return words;
}

/// For a key that is either absent or true.
void expect_true(const json_reader& json) {
    const bool* const flag = std::get_if<bool>(&json.value().is);
    if (flag == nullptr || !*flag) json.expected("true");
}

/// Check the version first: a newer format may have unknown keys.
void check_version(const json_reader& json) {
    const auto* const number = std::get_if<std::int64_t>(&json.value().is);
    const auto* const huge = std::get_if<std::uint64_t>(&json.value().is);
    if (huge == nullptr && (number == nullptr || *number < 1)) {
        json.expected("a version number from 1");
    }
    if (huge != nullptr || *number > schedule_version) {
        const auto version = huge != nullptr ? std::to_string(*huge) : std::to_string(*number);
        json.refuse(detail::newer_version_message(version), error_code::unsupported);
    }
}

application_reference read_application(const json_reader& json) {
    json.expect_keys({"name", "parameters"});
    application_reference output{read_word(json["name"]), {}};
    const json_reader parameters = json["parameters"];
    for (const auto& [key, value] : parameters.members()) {
        // A key can have two spellings: with plain bytes or with private-use characters.
        const auto [entry, is_new] = output.parameters.try_emplace(plain_word(key));
        if (!is_new) parameters.refuse("the key " + shown(key) + " is given twice");
        entry->second = read_word(value);
    }
    return output;
}

command read_command(const json_reader& json) {
    json.expect_keys({"arguments", "name", "node"}, {"background"});
    const bool background = json.has("background");
    if (background) expect_true(json["background"]);
    return {read_word(json["node"]), read_word(json["name"]), read_words(json["arguments"]),
            background};
}

fault_step read_fault_step(const json_reader& json) {
    json.expect_keys({"arguments", "name"});
    return {read_word(json["name"]), read_words(json["arguments"])};
}

step read_step(const json_reader& json) {
    const auto members = json.members();
    constexpr const char* expectation =
        R"(expected one key, "command", "fault", "wait_ns", "await" or "check", found )";
    if (members.size() != 1)
        json.refuse(expectation +
                    (members.empty() ? "none" : std::to_string(members.size()) + " keys"));
    const auto& [key, value] = members.front();
    if (key == "command") return read_command(value);
    if (key == "fault") return read_fault_step(value);
    if (key == "wait_ns") return wait_step{std::chrono::nanoseconds(value.count())};
    if (key == "check") return check_step{read_word(value)};
    if (key != "await") json.refuse(expectation + shown(key));
    expect_true(value);
    return await_step{};
}

deviation read_deviation(const json_reader& json) {
    json.expect_keys({"action", "arguments", "site"});
    const std::string site = read_word(json["site"]);
    const std::string problem = detail::label_problem(site);
    if (!problem.empty()) json["site"].refuse(problem);
    return {read_word(json["action"]), site_label(site), read_words(json["arguments"])};
}

}  // namespace

std::string to_json(const application_reference& input) {
    std::map<std::string, std::string> sorted;  // by encoded key
    for (const auto& [key, value] : input.parameters) sorted[json_word(key)] = json_word(value);
    json_object parameters;
    for (const auto& [key, value] : sorted) parameters.text(key, value);
    return json_object{}
        .text("name", json_word(input.name))
        .raw("parameters", parameters.done())
        .done();
}

std::string to_json(const schedule& input) {
    std::vector<std::string> steps;
    for (const auto& each : input.steps) {
        steps.push_back(std::visit([](const auto& kind) { return json_of(kind); }, each));
    }
    std::vector<std::string> deviations;
    for (const auto& each : input.deviations) deviations.push_back(json_of(each));
    return json_object{}
        .raw("application", to_json(input.application))
        .raw("deviations", json_array(deviations))
        .number("partita_schedule", schedule_version)
        .raw("steps", json_array(steps))
        .done();
}

schedule schedule_in(const json_reader& json) {
    check_version(json["partita_schedule"]);
    json.expect_keys({"application", "deviations", "partita_schedule", "steps"});
    schedule output;
    output.application = read_application(json["application"]);
    for (const json_reader& each : json["steps"].items()) output.steps.push_back(read_step(each));
    for (const json_reader& each : json["deviations"].items()) {
        output.deviations.push_back(read_deviation(each));
    }
    return output;
}

result<schedule> parse_schedule_json(std::string_view text, std::string_view source,
                                     const parse_bounds& bounds) {
    const json_bounds limits{
        .noun = "a schedule",
        .bytes_max = bounds.bytes_max,
        .depth_max = 6,  // one spare level, reported as a type error
        .elements_max = bounds.words_max,
        .elements_max_under = {{"steps", bounds.steps_max}, {"deviations", bounds.deviations_max}}};
    return read_json(text, source, limits, schedule_in);
}

}  // namespace partita
