#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include <partita/runtime/describe.hpp>
#include <partita/runtime/ids.hpp>
#include <partita/text/result.hpp>

/// What programs report about themselves, in Partita's short form or through the SDKs of
/// Antithesis; see docs/programs/assertions.md. A process_actor notes these.
namespace partita {

enum class assertion_kind : std::uint8_t {
    always,     ///< is never false; `unreachable` is one whose condition is always false
    sometimes,  ///< is true in some trial; `reachable` is one whose condition is always true
};

/// A note: the declaration of an assertion, or the first time that it was true or false on a
/// machine.
struct program_assertion {
    std::string name;
    assertion_kind kind = assertion_kind::always;
    bool must_be_reached = true;
    bool is_evaluated = true;
    bool condition = false;
    std::string location{};  ///< `charge (payments.py:12)`; may be empty
    std::string details{};   ///< JSON; may be empty

    [[nodiscard]] bool is_violated() const {
        return is_evaluated && kind == assertion_kind::always && !condition;
    }
};
PARTITA_MESSAGE(program_assertion, name, kind, must_be_reached, is_evaluated, condition, location,
                details)

/// Whether a line that should be unreachable was reached, and its details quote EIO or ENOSPC.
[[nodiscard]] bool quotes_disk_error(const program_assertion&);

/// A note: a machine has come closer to what an assertion looks for than before.
struct program_guidance {
    std::string name;
    std::int64_t score = 0;  ///< higher is closer; only the order has a meaning
};
PARTITA_MESSAGE(program_guidance, name, score)

/// A note: a program has announced that the set-up is complete.
struct setup_announcement {};
PARTITA_MESSAGE(setup_announcement)

/// A note: a program has asked for a time without faults.
struct fault_suspension {
    duration time{0};
};
PARTITA_MESSAGE(fault_suspension, time)

/// A note: a line that is not a valid message. It is bad input.
struct invalid_report {
    std::string problem;
};
PARTITA_MESSAGE(invalid_report, problem)

/// A message that only belongs into the log.
struct logged_event {};

/// std::monostate: the line is empty, only describes the SDK, or is guidance without a number.
using program_report = std::variant<std::monostate, program_assertion, program_guidance,
                                    setup_announcement, fault_suspension, logged_event>;
/// The error says what was found and what was expected. Details and locations may be any bytes.
[[nodiscard]] result<program_report> parse_report(std::string_view line);

}  // namespace partita
