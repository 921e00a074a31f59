#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include <partita/schedules/schedule.hpp>
#include <partita/schedules/trial.hpp>
#include <partita/text/result.hpp>

namespace partita {

/// The result of a counterexample's last replay. `open`: not replayed since it was stored.
enum class counterexample_status { open, reproduces, fixed, stale };
[[nodiscard]] std::string_view to_text(counterexample_status);

/// The origin of a counterexample: enough to find it again. Informational only.
struct provenance {
    std::string strategy;  ///< "random", "static", "dynamic", "worklist", "scenario", "import"
    std::string seed;      ///< of a random search; empty otherwise
    std::string build;     ///< Partita's version and the compiler
    std::string found_at;  ///< UTC, ISO 8601, seconds; informational
    bool operator==(const provenance&) const = default;
};

/// A schedule whose verdict is not `holds`, with the property it breaks and where it comes from.
/// Content-addressed: `id` is the SHA-256, in 64 hexadecimal digits, of the canonical JSON of
/// (application, identity if there is one, property, kind, canonical schedule), so two searches
/// that find the same thing store the same row.
struct counterexample {
    std::string id;
    partita::schedule schedule;
    partita::verdict verdict = partita::verdict::violated;
    partita::violation violation;
    std::uint64_t trace_hash = 0;
    std::string signature;
    partita::provenance provenance;
    counterexample_status status = counterexample_status::open;
    /// What the trial depended on apart from its schedule, by parameter: the text of the file that
    /// the parameter names, or its value if the default has changed. Under `landmarks`, the events
    /// that preceded its faults. Not part of the id.
    std::map<std::string, std::string> inputs{};
    bool operator==(const counterexample&) const = default;
};

/// Fills in the canonical schedule, `id` and `signature` of a finding.
[[nodiscard]] counterexample make_counterexample(schedule, verdict, violation,
                                                 std::uint64_t trace_hash, provenance);

/// Formats a counterexample as a text file: `# key: value` lines for id, property, kind,
/// explanation, verdict, trace hash, signature, status and provenance, then the schedule, one
/// deviation per line. Equal counterexamples give equal bytes, and the result is also a valid
/// schedule file. Each value takes one line: backslashes, control characters, invalid UTF-8,
/// bidirectional controls, and leading or trailing spaces are escaped as
/// `\\`, `\n`, `\t` or `\xHH`. The inputs come last, as one comment `# input NAME: LINE` for
/// each line.
[[nodiscard]] std::string to_text(const counterexample&);
/// Parses that format and checks the id against the content. The header consists of the leading `#`
/// lines; each key appears once, in any order. Comments must follow the header. `source` names the
/// file in errors.
[[nodiscard]] result<counterexample> parse_counterexample(std::string_view text,
                                                          std::string_view source);

/// Returns the JSON object that `corpus list|show --json` prints: the fields above, `trace_hash` as
/// 16 hexadecimal digits, invalid UTF-8 replaced, keys sorted, no whitespace. The id is the digest
/// of application, identity, kind, property and schedule in this form.
[[nodiscard]] std::string to_json(const counterexample&);

}  // namespace partita
