#include <partita/corpus/counterexample.hpp>

#include <array>
#include <bitset>
#include <span>
#include <stdexcept>

#include <openssl/evp.h>

#include <partita/schedules/codec.hpp>
#include <partita/schedules/signature.hpp>

#include <partita/corpus/located_counterexample.hpp>
#include <partita/text/json.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/utf8.hpp>

#include "content.hpp"

namespace partita {
namespace detail::store {
namespace {

template <typename Enum, std::size_t Size>
bool parse_enum(std::string_view text, const std::array<Enum, Size>& values, Enum& value) {
    for (const Enum each : values) {
        if (to_text(each) == text) {
            value = each;
            return true;
        }
    }
    return false;
}

std::string single_quoted(std::string_view text) { return "'" + escaped(text) + "'"; }

/// Computes the id from the content: the digest of a JSON object with sorted keys and no
/// whitespace.
std::string id_of(const counterexample& finding) {
    const schedule content = canonical(finding.schedule);
    return sha256_hex(json_object{}
                          .raw("application", to_json(content.application))
                          .text("kind", finding.violation.kind)
                          .text("property", finding.violation.property)
                          .raw("schedule", to_json(content))
                          .done());
}

// ---- the header of the text form ---------------------------------------------------------------

/// One `# key: value` line.
struct header_field {
    std::string_view key;
    std::string_view expected;  ///< empty if any text is valid
};

/// In output order.
constexpr std::array<header_field, 12> header_fields{
    {{"id", "64 hexadecimal digits"},
     {"property", ""},
     {"kind", ""},
     {"explanation", ""},
     {"verdict", "violated or inconclusive"},
     {"trace_hash", "16 hexadecimal digits"},
     {"signature", "16 hexadecimal digits"},
     {"status", "open, reproduces, fixed or stale"},
     {"strategy", ""},
     {"seed", ""},
     {"build", ""},
     {"found_at", ""}}};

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

std::string field_value(std::string_view key, const counterexample& finding) {
    if (key == "verdict") return std::string(to_text(finding.verdict));
    if (key == "status") return std::string(to_text(finding.status));
    if (key == "trace_hash") return to_hex(finding.trace_hash);
    return text_field(key, finding);
}

/// Stores a header value in `finding`. Returns false if it is invalid.
bool set_field(std::string_view key, const std::string& text, counterexample& finding) {
    // `holds` is not a valid verdict for a counterexample.
    if (key == "verdict") {
        return parse_verdict(text, finding.verdict) && finding.verdict != verdict::holds;
    }
    if (key == "status") return parse_status(text, finding.status);
    const std::size_t digits = key == "id" ? id_length : 16;
    const bool has_digits = key == "id" || key == "signature" || key == "trace_hash";
    if (has_digits && !is_hex(text, digits)) return false;
    if (key == "trace_hash") {
        finding.trace_hash = *parse_hex(text);
    } else {
        text_field(key, finding) = text;
    }
    return true;
}

// Parses the header. locate_schedule handles the rest.
class header_parser {
   public:
    header_parser(std::string_view text, std::string_view source)
        : rest_(without_mark(text)), source_(source) {}

    result<counterexample> read() {
        while (rest_.starts_with('#')) {
            ++line_;
            if (auto status = read_line(take_line()); !status) {
                return tl::unexpected(status.error());
            }
        }
        return check_complete().map([this] { return std::move(finding_); });
    }

    // Errors about the whole file are reported at the id line.
    [[nodiscard]] tl::unexpected<error> fail_at_id(const std::string& message) const {
        return fail_at(id_line_, 1, message);
    }

   private:
    [[nodiscard]] tl::unexpected<error> fail_at(std::size_t line, std::size_t column,
                                                const std::string& message) const {
        return fail(error_code::bad_input, std::string(source_) + ':' + std::to_string(line) + ':' +
                                               std::to_string(column) + ": " + message);
    }

    std::string_view take_line() {
        const std::size_t end = rest_.find('\n');
        std::string_view line = rest_.substr(0, end);
        rest_.remove_prefix(end == std::string_view::npos ? rest_.size() : end + 1);
        if (line.ends_with('\r')) {
            line.remove_suffix(1);
        }
        return line;
    }

    result<void> read_line(std::string_view line) {
        const std::size_t colon = line.find(':');
        if (!line.starts_with("# ") || colon == std::string_view::npos) {
            return fail_at(line_, 1,
                           "expected a header line '# key: value' (comments go after the header)");
        }
        const std::string_view key = line.substr(2, colon - 2);
        for (std::size_t index = 0; index < header_fields.size(); ++index) {
            if (header_fields[index].key == key) {
                return read_field(index, line, colon + 1);
            }
        }
        return fail_at(line_, 3,
                       "unknown header key " + single_quoted(key) + ", expected one of " +
                           joined_names(header_fields, &header_field::key));
    }

    result<void> read_field(std::size_t index, std::string_view line, std::size_t begin) {
        const header_field& field = header_fields[index];
        if (keys_[index]) {
            return fail_at(line_, 3,
                           "the header key '" + std::string(field.key) + "' is given twice");
        }
        keys_.set(index);
        if (field.key == "id") {
            id_line_ = line_;
        }
        begin += line.substr(begin).starts_with(' ') ? 1 : 0;
        auto text = unescaped(line.substr(begin));
        if (!text) {
            return fail_at(line_, begin + text.error() + 1,
                           "expected one of the escapes \\\\ \\n \\t \\xHH");
        }
        if (!set_field(field.key, *text, finding_)) {
            return fail_at(
                line_, begin + 1,
                "expected " + std::string(field.expected) + ", found " + single_quoted(*text));
        }
        return {};
    }

    [[nodiscard]] result<void> check_complete() const {
        if (line_ == 0) {
            return fail_at(1, 1,
                           "not a counterexample: expected its header, beginning with '# id: '"
                           " (a search or an import adds the header to a schedule)");
        }
        for (std::size_t index = 0; index < header_fields.size(); ++index) {
            if (!keys_[index]) {
                return fail_at(line_ + 1, 1,
                               "the header lacks the line '# " +
                                   std::string(header_fields[index].key) + ": ...'");
            }
        }
        return {};
    }

    std::string_view rest_;
    std::string_view source_;
    std::size_t line_ = 0;
    std::size_t id_line_ = 1;
    std::bitset<header_fields.size()> keys_;
    counterexample finding_;
};

}  // namespace

std::string sha256_hex(std::string_view bytes) {
    std::array<std::byte, EVP_MAX_MD_SIZE> digest{};
    unsigned int size = 0;
    auto* const output = reinterpret_cast<unsigned char*>(digest.data());
    if (EVP_Digest(bytes.data(), bytes.size(), output, &size, EVP_sha256(), nullptr) != 1) {
        throw std::runtime_error("OpenSSL does not provide SHA-256");
    }
    return to_hex(std::span(digest).first(size));
}

result<void> check_content(const counterexample& finding) {
    using enum error_code;
    if (finding.verdict == verdict::holds)
        return fail(bad_input, "expected the verdict violated or inconclusive, found holds");
    if (!is_hex(finding.signature, 16)) {
        return fail(bad_input, "expected a signature of 16 hexadecimal digits, found " +
                                   single_quoted(finding.signature));
    }
    const std::string expected = id_of(finding);
    if (finding.id == expected) return {};
    return fail(bad_input, "the id is " + single_quoted(finding.id) +
                               ", but the content has the id " + single_quoted(expected));
}

bool parse_status(std::string_view text, counterexample_status& value) {
    using enum counterexample_status;
    return parse_enum(text, std::array{open, reproduces, fixed, stale}, value);
}

bool parse_verdict(std::string_view text, verdict& value) {
    using enum verdict;
    return parse_enum(text, std::array{holds, violated, inconclusive}, value);
}

}  // namespace detail::store

std::string_view to_text(counterexample_status status) {
    switch (status) {
        case counterexample_status::open:
            return "open";
        case counterexample_status::reproduces:
            return "reproduces";
        case counterexample_status::fixed:
            return "fixed";
        case counterexample_status::stale:
            return "stale";
    }
    return "open";
}

counterexample make_counterexample(schedule plan, verdict judgement, violation failure,
                                   std::uint64_t trace_hash, provenance origin) {
    counterexample finding;
    finding.schedule = canonical(std::move(plan));
    finding.verdict = judgement;
    finding.violation = std::move(failure);
    finding.trace_hash = trace_hash;
    finding.provenance = std::move(origin);
    finding.signature = signature_of(finding.schedule, finding.violation);
    finding.id = detail::store::id_of(finding);
    return finding;
}

std::string to_text(const counterexample& finding) {
    std::string text;
    for (const auto& field : detail::store::header_fields) {
        const std::string value = escaped(detail::store::field_value(field.key, finding));
        text.append("# ").append(field.key).append(value.empty() ? ":" : ": ");
        text.append(value).append("\n");
    }
    return text + to_text(finding.schedule);
}

result<located_counterexample> locate_counterexample(std::string_view text,
                                                     std::string_view source) {
    detail::store::header_parser parser(text, source);
    auto finding = parser.read();
    if (!finding) return tl::unexpected(finding.error());
    auto file = locate_schedule(text, source);
    if (!file) return tl::unexpected(file.error());
    finding->schedule = canonical(file->schedule);
    if (const auto status = detail::store::check_content(*finding); !status) {
        return parser.fail_at_id(status.error().message);
    }
    return located_counterexample{std::move(*finding), std::move(*file)};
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
    return json_object{}
        .raw("application", to_json(content.application))
        .text("explanation", finding.violation.explanation)
        .text("id", finding.id)
        .text("kind", finding.violation.kind)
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
