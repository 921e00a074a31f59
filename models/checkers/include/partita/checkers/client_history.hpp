#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include <partita/checkers/response_kind.hpp>

namespace partita {

struct history_value;
using history_values = std::vector<history_value>;

/// An argument or result of an operation: null, a boolean, an integer, a string, or a list of
/// these. history_codec.hpp describes how maps and other numbers are represented.
struct history_value {
    std::variant<std::monostate, bool, std::int64_t, std::string, history_values> is;
    /// The list of `[key, value]` was a map in its file. Only to_text() depends on this.
    bool was_map = false;

    [[nodiscard]] bool nothing() const { return std::holds_alternative<std::monostate>(is); }
    [[nodiscard]] const std::int64_t* number() const { return std::get_if<std::int64_t>(&is); }
    [[nodiscard]] const std::string* text() const { return std::get_if<std::string>(&is); }
    [[nodiscard]] const history_values* list() const { return std::get_if<history_values>(&is); }

    friend bool operator==(const history_value& left, const history_value& right) {
        return left.is == right.is;
    }
    friend std::strong_ordering operator<=>(const history_value& left, const history_value& right);
};
/// Formats the value as compact JSON; `nil` is `null`. The keys of a map need not be strings.
[[nodiscard]] std::string to_text(const history_value&);

/// One operation of a process. A process is a client that waits for each response before its next
/// invocation.
struct client_operation {
    /// No response arrived: the operation may take effect at any later time.
    static constexpr std::uint64_t never = UINT64_MAX;

    std::int64_t process = 0;
    std::string function;    ///< `read`, `write`, `cas`, `append`, `txn`, ... (Jepsen's :f)
    history_value key;       ///< names the object; null if there is only one
    history_value argument;  ///< null for a read
    history_value result;    ///< valid only if the outcome is ok
    /// fail: had no effect, and checkers ignore it. unknown: may have happened, or happen later.
    response_kind outcome = response_kind::unknown;
    /// Positions in the order of all events. Two operations are concurrent unless one's `responded`
    /// is less than the other's `invoked`.
    std::uint64_t invoked = 0;
    std::uint64_t responded = never;
    std::size_t line = 0;           ///< of the invocation, from 1; 0: not from a file
    std::size_t response_line = 0;  ///< 0: none
    /// The command (`n2 read x`) at step `line` of a schedule. Empty if not from a schedule.
    std::string command{};
    std::string client{};  ///< the name in the file, if it is not the number `process`

    friend bool operator==(const client_operation&, const client_operation&) = default;
};
/// Returns `process 3 write x 1 : ok`, `process 3 write key 7 1 : ok` or `n3 write x 1 : ok`.
[[nodiscard]] std::string to_text(const client_operation&);

/// `x` for a name; otherwise `key 7`, so that a number is not taken for a process or a value.
[[nodiscard]] std::string name_of_key(const history_value& key);

/// `process 3`, or `the client of n3`.
[[nodiscard]] std::string client_of(const client_operation&);

/// In order of invocation.
using client_history = std::vector<client_operation>;

}  // namespace partita
