#pragma once

#include <cstdint>
#include <iosfwd>
#include <string>
#include <string_view>
#include <vector>

#include <partita/checkers/response_kind.hpp>
#include <partita/runtime/ids.hpp>
#include <partita/schedules/schedule.hpp>

namespace partita {

/// The outcome of a command and its value as text ("1", "TIMEOUT", "not_primary").
struct response {
    response_kind kind = response_kind::ok;
    std::string value;

    [[nodiscard]] static response ok(std::string value = {}) {
        return {response_kind::ok, std::move(value)};
    }
    [[nodiscard]] static response fail(std::string reason) {
        return {response_kind::fail, std::move(reason)};
    }
    [[nodiscard]] static response unknown(std::string reason) {
        return {response_kind::unknown, std::move(reason)};
    }
    bool operator==(const response&) const = default;
};
/// `ok 1`, `fail not_primary`, `unknown timeout`.
[[nodiscard]] std::string to_text(const response&);
/// The same, for GoogleTest.
void PrintTo(const response&, std::ostream*);
/// As scenarios show it: `1`, `OK`, `FAIL, not_primary`, `TIMEOUT`, `UNKNOWN, node down`.
[[nodiscard]] std::string shown(const response&);

/// One command as a client saw it: invocation and response.
struct operation {
    partita::command command;
    time_point invoked;
    time_point responded;
    partita::response response;
    /// Positions among all invocations and responses, from 1, since virtual times are often equal.
    std::uint64_t invoked_position = 0;
    std::uint64_t responded_position = 0;
    std::size_t step = 0;  ///< of the schedule, from 0
    std::string shown{};   ///< the formatted response; see command_definition::show
};

/// In order of invocation.
using history = std::vector<operation>;

}  // namespace partita
