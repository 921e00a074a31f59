#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <partita/checkers/client_history.hpp>
#include <partita/runtime/ids.hpp>
#include <partita/schedules/schedule.hpp>
#include <partita/text/json.hpp>
#include <partita/text/result.hpp>
#include <partita/workloads/table.hpp>

/// One use of an operation: as a step of a schedule, as a request, and as events of the history.
namespace partita::workloads {

/// The command of a schedule: `op FUNCTION [ARGUMENT ...] [OPTION ...]`. The options are
/// `client=N`, `server=NAME`, `size=BYTES`, `process=N` and `within=DURATION`.
inline constexpr const char* call_command = "op";
inline constexpr duration within_max = std::chrono::seconds(30);

struct call {
    const workloads::operation* operation = nullptr;  ///< must outlive the call
    std::vector<std::string> arguments{};
    std::uint32_t client = 1;  ///< from 1
    std::string server{};      ///< empty: the first
    std::uint64_t size = 0;    ///< bytes of padding, which the checker does not see
    /// Of a store that has no server, or whose server is an adapter; from 1.
    std::uint32_t process = 1;
    /// How long its step waits for a success, while the client repeats it. 0: one attempt.
    duration within{0};
};

/// Parses the words after `op`. The caller checks that the client and the server exist.
[[nodiscard]] result<call> parse_call(const workload&, const std::vector<std::string>& words);
/// Checks the number and the form of the arguments.
[[nodiscard]] result<call> call_of(const operation&, std::vector<std::string> arguments);
/// The step, without the options that have their default value.
[[nodiscard]] command command_of(const call&);

// All functions below require a call that has passed those checks.

struct named_value {
    std::string name;
    history_value value;  ///< its to_text() is JSON, and replaces `${name}`
};
/// One for each of operation::arguments. `txn r 1 append 1 6` has the value
/// `[["r",1,null],["append",1,6]]`.
[[nodiscard]] std::vector<named_value> values_of(const call&);
/// The indices of those call::arguments that no other call may repeat.
[[nodiscard]] std::vector<std::size_t> unique_arguments(const call&);
/// Unlike operation::is_update, false for a transaction that only reads.
[[nodiscard]] bool is_update(const call&);

/// What the checker should see of the value of a successful reply; null if there is none. Clients
/// differ in how they print values, so `"7"` is 7, one value is also a list of one, and the
/// reverse. A reply that fits no such rule is left for the checker to refuse.
[[nodiscard]] history_value result_of(const call&, const json_value& reply);

/// How a reply of the form `flag` reports a success or a refusal.
enum class flag_wording : std::uint8_t {
    exact,    ///< `true`, `false`, 1 or 0
    nothing,  ///< counts as a success
    other,    ///< counts as a success
};
[[nodiscard]] flag_wording wording_of(const json_value& reply);

/// The lines of a printed history, without a newline. `value` is used only if the outcome is ok.
[[nodiscard]] std::string invocation_line(const call&, std::int64_t process);
[[nodiscard]] std::string response_line(const call&, std::int64_t process, response_kind outcome,
                                        const history_value& value = {});

}  // namespace partita::workloads
