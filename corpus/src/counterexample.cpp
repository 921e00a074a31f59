#include <partita/corpus/counterexample.hpp>

#include <algorithm>
#include <array>
#include <map>
#include <span>
#include <stdexcept>

#include <openssl/evp.h>

#include <partita/corpus/campaign_results.hpp>
#include <partita/corpus/located_counterexample.hpp>
#include <partita/schedules/signature.hpp>
#include <partita/text/json.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/utf8.hpp>

#include "content.hpp"
#include "database.hpp"

namespace partita {
namespace detail::store {
namespace {

/// Sets `value` to the enumerator with that name, up to `last`. Returns false if there is none.
template <typename Enum>
bool parse_enum(std::string_view name, Enum last, Enum& value) {
    for (int number = 0; number <= static_cast<int>(last); ++number) {
        value = static_cast<Enum>(number);
        if (to_text(value) == name) return true;
    }
    return false;
}

std::string single_quoted(std::string_view text) { return "'" + escaped(text) + "'"; }

/// Ids are digests of JSON in which only ASCII controls, quotes and backslashes are escaped, but
/// json_quoted() also escapes other characters that are not legible.
std::string with_fewest_escapes(std::string_view json) {
    constexpr std::size_t digits = 4;
    std::string text;
    while (!json.empty()) {
        const auto code =
            json.starts_with("\\u") ? parse_hex(json.substr(2, digits)) : std::nullopt;
        const bool is_optional = code && *code >= ' ';
        const std::size_t size = is_optional ? 2 + digits : json.front() == '\\' ? 2 : 1;
        if (is_optional) {
            append_utf8(text, static_cast<char32_t>(*code));
        } else {
            text += json.substr(0, size);
        }
        json.remove_prefix(size);
    }
    return text;
}

void add_identity(json_object& object, const violation& failure) {
    if (!failure.identity) return;
    object.raw("identity", json_object{}
                               .text("statements", failure.identity->statements)
                               .text("text", failure.identity->text)
                               .done());
}

/// Computes the id from the content: the digest of a JSON object with sorted keys and no
/// whitespace.
std::string id_of(const counterexample& finding) {
    const schedule content = canonical(finding.schedule);
    json_object object;
    object.raw("application", to_json(content.application));
    add_identity(object, finding.violation);
    return content_digest(with_fewest_escapes(object.text("kind", finding.violation.kind)
                                                  .text("property", finding.violation.property)
                                                  .raw("schedule", to_json(content))
                                                  .done()));
}

/// Returns the string member for `key`. Requires: `key` is not verdict, status or trace_hash.
template <typename Finding>
auto& text_field(std::string_view key, Finding& finding) {
    return key == "id"            ? finding.id
           : key == "property"    ? finding.violation.property
           : key == "kind"        ? finding.violation.kind
           : key == "explanation" ? finding.violation.explanation
           : key == "signature"   ? finding.signature
           : key == "strategy"    ? finding.provenance.strategy
           : key == "seed"        ? finding.provenance.seed
           : key == "build"       ? finding.provenance.build
                                  : finding.provenance.found_at;
}

/// A line of the text form, from 1.
struct text_position {
    std::string_view source;
    std::size_t line = 0;

    [[noreturn]] void refuse(std::size_t column, const std::string& message) const {
        throw failure(std::string(source) + ':' + std::to_string(line) + ':' +
                      std::to_string(column) + ": " + message);
    }
};

/// An editor may have added them. Those of a value are escaped.
std::string_view without_trailing_blanks(std::string_view line) {
    return line.substr(0, line.find_last_not_of(" \t\r") + 1);
}

/// Reads the value of a header line, which starts at the offset `begin`.
void read_field(const stored_field& field, std::string_view line, std::size_t begin,
                const text_position& position, counterexample& finding) {
    begin += line.substr(begin).starts_with(' ') ? 1 : 0;
    const auto text = unescaped(line.substr(begin));
    if (!text)
        position.refuse(begin + text.error() + 1, R"(expected one of the escapes \\ \n \t \xHH)");
    const bool is_valid = set_field(field.key, *text, finding) &&
                          finding.verdict != verdict::holds &&
                          (field.key != "id" || is_hex(*text, id_length)) &&
                          (field.key != "signature" || is_hex(*text, 16));
    if (is_valid) return;
    position.refuse(begin + 1, "expected " + std::string(field.expectation) + ", found " +
                                   single_quoted(*text));
}

/// Reads the `# key: value` lines into `finding`. Returns the position of the id.
text_position read_header(std::string_view text, std::string_view source, counterexample& finding) {
    std::map<std::string_view, text_position> positions;  // by key
    text_position position{source, 1};
    for (; text.starts_with('#'); ++position.line) {
        std::string_view line = text.substr(0, text.find('\n'));
        text.remove_prefix(std::min(line.size() + 1, text.size()));
        line = without_trailing_blanks(line);
        const std::size_t colon = line.find(':');
        if (!line.starts_with("# ") || colon == std::string_view::npos)
            position.refuse(1,
                            "expected a header line '# key: value' (comments go after the header)");
        const std::string_view key = line.substr(2, colon - 2);
        const auto field = std::ranges::find(stored_fields, key, &stored_field::key);
        if (field == stored_fields.end()) {
            position.refuse(3, "unknown header key " + single_quoted(key) + ", expected one of " +
                                   joined_names(stored_fields, &stored_field::key));
        }
        if (!positions.emplace(key, position).second)
            position.refuse(3, "the header key " + single_quoted(key) + " is given twice");
        read_field(*field, line, colon + 1, position, finding);
    }
    if (positions.empty()) {
        position.refuse(1,
                        "not a counterexample: expected its header, beginning with '# id: '"
                        " (a search or an import adds the header to a schedule)");
    }
    for (const stored_field& field : stored_fields) {
        if (!positions.contains(field.key))
            position.refuse(1, "the header lacks the line '# " + std::string(field.key) + ": ...'");
    }
    return positions.at("id");
}

constexpr std::string_view input_prefix = "# input ";

/// Formats one comment for each line of each value. A value that ends a line has an empty last one.
std::string input_lines(const counterexample& finding) {
    std::string text;
    for (const auto& [name, value] : stored_inputs_of(finding)) {
        for (std::size_t start = 0; start <= value.size();) {
            const std::size_t end = std::min(value.find('\n', start), value.size());
            const std::string line = escaped(value.substr(start, end - start));
            text.append(input_prefix).append(name).append(line.empty() ? ":" : ": ");
            text.append(line).append("\n");
            start = end + 1;
        }
    }
    return text;
}

/// Inverts input_lines(). Other comments are ignored.
void read_input_lines(std::string_view text, counterexample& finding) {
    while (!text.empty()) {
        std::string_view line = text.substr(0, text.find('\n'));
        text.remove_prefix(std::min(line.size() + 1, text.size()));
        line = without_trailing_blanks(line);
        const std::size_t colon = line.find(':');
        if (!line.starts_with(input_prefix) || colon == std::string_view::npos) continue;
        const auto value = unescaped(line.substr(std::min(colon + 2, line.size())));
        const std::string name(line.substr(0, colon).substr(input_prefix.size()));
        if (!value || name.find(' ') != std::string::npos) continue;
        const auto [entry, is_first] = finding.inputs.try_emplace(name);
        entry->second += (is_first ? "" : "\n") + *value;
    }
    take_identity(finding);
}

// A parameter of an application cannot have these names.
constexpr const char* identity_input = "failure.text";
constexpr const char* statements_input = "failure.statements";

}  // namespace

std::map<std::string, std::string> stored_inputs_of(const counterexample& finding) {
    std::map<std::string, std::string> inputs = finding.inputs;
    if (const std::optional<failure_identity>& identity = finding.violation.identity) {
        inputs[identity_input] = identity->text;
        if (!identity->statements.empty()) inputs[statements_input] = identity->statements;
    }
    return inputs;
}

void take_identity(counterexample& finding) {
    auto text = finding.inputs.extract(identity_input);
    auto statements = finding.inputs.extract(statements_input);
    if (!text) return;
    finding.violation.identity = {.text = std::move(text.mapped()),
                                  .statements = statements ? std::move(statements.mapped()) : ""};
}

std::string field_value(std::string_view key, const counterexample& finding) {
    if (key == "verdict") return std::string(to_text(finding.verdict));
    if (key == "status") return std::string(to_text(finding.status));
    if (key == "trace_hash") return to_hex(finding.trace_hash);
    return text_field(key, finding);
}

bool set_field(std::string_view key, const std::string& text, counterexample& finding) {
    if (key == "verdict") return parse_enum(text, verdict::inconclusive, finding.verdict);
    if (key == "status") return parse_enum(text, counterexample_status::stale, finding.status);
    if (key == "trace_hash") {
        finding.trace_hash = parse_hex(text).value_or(0);
        return is_hex(text, 16);
    }
    text_field(key, finding) = text;
    return true;
}

std::string content_problem(const counterexample& finding) {
    if (finding.verdict == verdict::holds)
        return "expected the verdict violated or inconclusive, found holds";
    if (!is_hex(finding.signature, 16))
        return "expected a signature of 16 hexadecimal digits, found " +
               single_quoted(finding.signature);
    const std::string expected = id_of(finding);
    if (finding.id == expected) return {};
    return "the id is " + single_quoted(finding.id) + ", but the content has the id " +
           single_quoted(expected) + "; in an edited file, delete the # lines";
}

}  // namespace detail::store

std::string content_digest(std::string_view bytes) {
    std::array<std::byte, EVP_MAX_MD_SIZE> digest{};
    unsigned int size = 0;
    auto* const output = reinterpret_cast<unsigned char*>(digest.data());
    if (EVP_Digest(bytes.data(), bytes.size(), output, &size, EVP_sha256(), nullptr) != 1) {
        throw std::runtime_error("OpenSSL does not provide SHA-256");
    }
    return to_hex(std::span(digest).first(size));
}

std::string_view to_text(counterexample_status status) {
    constexpr std::array names{"open", "reproduces", "fixed", "stale"};
    return names.at(static_cast<std::size_t>(status));
}

counterexample make_counterexample(schedule plan, verdict judgement, violation failure,
                                   std::uint64_t trace_hash, provenance origin) {
    counterexample finding;
    finding.schedule = canonical(std::move(plan));
    finding.verdict = judgement;
    finding.violation = std::move(failure);
    // These belong to one trial or one build.
    finding.violation.failure.reset();
    finding.violation.event.reset();
    if (finding.violation.identity) finding.violation.identity->lines.clear();
    finding.trace_hash = trace_hash;
    finding.provenance = std::move(origin);
    finding.signature = signature_of(finding.schedule, finding.violation);
    finding.id = detail::store::id_of(finding);
    return finding;
}

std::string to_text(const counterexample& finding) {
    std::string text;
    for (const auto& field : detail::store::stored_fields) {
        const std::string value = escaped(detail::store::field_value(field.key, finding));
        text.append("# ").append(field.key).append(value.empty() ? ":" : ": ");
        text.append(value).append("\n");
    }
    return text + to_text(finding.schedule) + detail::store::input_lines(finding);
}

result<located_counterexample> locate_counterexample(std::string_view text,
                                                     std::string_view source) {
    using namespace detail::store;
    return detail::as_result([&] {
        counterexample finding;
        const text_position id_line = read_header(without_mark(text), source, finding);
        located_schedule file = detail::value_or_throw(locate_schedule(text, source));
        finding.schedule = canonical(file.schedule);
        read_input_lines(text, finding);
        const std::string problem = content_problem(finding);
        if (!problem.empty()) id_line.refuse(1, problem);
        return located_counterexample{std::move(finding), std::move(file)};
    });
}

result<counterexample> parse_counterexample(std::string_view text, std::string_view source) {
    return locate_counterexample(text, source).map([](located_counterexample it) {
        return std::move(it.finding);
    });
}

std::string to_json(const counterexample& finding) {
    const provenance& origin = finding.provenance;
    const std::string provenance_json = json_object{}
                                            .text("build", origin.build)
                                            .text("found_at", origin.found_at)
                                            .text("seed", origin.seed)
                                            .text("strategy", origin.strategy)
                                            .done();
    const schedule content = canonical(finding.schedule);
    json_object object;
    object.raw("application", to_json(content.application))
        .text("explanation", finding.violation.explanation)
        .text("id", finding.id);
    detail::store::add_identity(object, finding.violation);
    json_object inputs;
    for (const auto& [name, value] : finding.inputs) inputs.text(name, value);
    if (!finding.inputs.empty()) object.raw("inputs", inputs.done());
    return object.text("kind", finding.violation.kind)
        .text("property", finding.violation.property)
        .raw("provenance", provenance_json)
        .raw("schedule", to_json(content))
        .text("signature", finding.signature)
        .text("status", to_text(finding.status))
        .text("trace_hash", to_hex(finding.trace_hash))
        .text("verdict", to_text(finding.verdict))
        .done();
}

}  // namespace partita
