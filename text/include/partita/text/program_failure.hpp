#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// How a program has failed, and when two such failures are one; see docs/common/why.md. Machines
/// produce these values and searches compare them, so they are below both.
namespace partita {

/// A place in the source of a program. Any part may be unknown.
struct source_place {
    std::string function{};
    std::string file{};
    std::uint32_t line = 0;
    std::string statement{};  ///< the text of that line
    bool operator==(const source_place&) const = default;
};

/// The format of an error whose frames Partita has read from the stack and the symbols.
inline constexpr std::string_view backtrace_format = "backtrace";

/// One exception, panic, failed assertion, finding of a sanitizer or failed test.
struct reported_error {
    std::string format{};     ///< in which the program has printed it: `python`, `go test`
    std::string test{};       ///< that has failed
    std::string type{};       ///< `KeyError`, `panic`, `AddressSanitizer: heap-use-after-free`
    std::string message{};    ///< its first line
    std::string assertion{};  ///< the condition that was false, as source text
    std::string details{};    ///< further lines, which usually show values
    /// The first frame of the program's own code. If that is a helper for assertions, its caller
    /// follows.
    std::vector<source_place> frames{};
    bool is_cause = false;  ///< of the error before it
    bool operator==(const reported_error&) const = default;
};

/// What a library or a runtime has found wrong with a program. No program chooses to end like this.
enum class program_defect : std::uint8_t {
    none,
    heap,       ///< the allocator has found a double free or a damaged block
    stack,      ///< the stack protector, or a check of a buffer's size
    sanitizer,  ///< any finding, also of Go's race detector
    runtime,    ///< Go handles bad accesses, deadlocks and races on maps itself, and then exits
};

[[nodiscard]] std::string_view to_text(program_defect);

/// How a program has ended, or which forbidden line it has printed, or where it is deadlocked.
struct program_failure {
    std::string description{};  ///< `db exited with code 1: KeyError: 'k' in get (db.py:3)`
    std::string program{};      ///< the name of its machine, or its command
    std::string signal{};       ///< `SIGSEGV`; empty unless one has killed it
    std::optional<std::int32_t> exit_code{};
    std::vector<reported_error> errors{};
    /// Lines in no known format that may give the reason.
    std::vector<std::string> lines{};
    /// The sum of digest_of_error() over the errors for which `errors` had no room.
    std::uint64_t omitted_digest = 0;
    /// Signals that have killed child processes before the end, or the bad access whose
    /// handler has ended this one. They are no part of the identity.
    std::vector<std::string> child_signals{};
    program_defect defect = program_defect::none;  ///< no part of the identity either
    bool operator==(const program_failure&) const = default;
};

/// What distinguishes the failures of one property and kind. Each part has one line per error.
struct failure_identity {
    /// The ending, tests, types, messages and functions, without what changes from run to run.
    std::string text{};
    /// The source text of the failing lines, which moves with them, and the functions of a
    /// backtrace. Empty if the source or the symbols are missing.
    std::string statements{};
    /// The numbers of these lines. They are valid for one build, so a corpus does not store them.
    std::string lines{};
    auto operator<=>(const failure_identity&) const = default;
};

[[nodiscard]] failure_identity identity_of(const program_failure&);

/// Whether the texts are equal, and also the statements and the lines where both have them.
[[nodiscard]] bool same_identity(const failure_identity&, const failure_identity&);

/// Equal for errors that add the same to an identity.
[[nodiscard]] std::uint64_t digest_of_error(const reported_error&);

/// The words of a message, without numbers, addresses, random ids and temporary names.
[[nodiscard]] std::string stable_words(std::string_view message);

/// `test_pay fails: KeyError: 'k' in get (db.py:3)`, on one line. Names only the first few.
[[nodiscard]] std::string errors_text(const std::vector<reported_error>&);

}  // namespace partita
