#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include <partita/checkers/client_history.hpp>

/// How the operations of a history ended. A history without successful operations is legal in every
/// model, so a verdict means little without these numbers.
namespace partita {

struct function_count {
    std::string function;
    std::size_t ok = 0;
    std::size_t failed = 0;
    std::size_t unknown = 0;
    std::size_t updates = 0;     ///< of any outcome; see is_update()
    std::size_t ok_updates = 0;  ///< those that succeeded; see is_ok_update()

    friend bool operator==(const function_count&, const function_count&) = default;
};

/// Whether the operation asks to change the state. The built-in models agree on their functions:
/// all are updates except `read`, `get`, `contains`, and transactions and requests that only read.
[[nodiscard]] bool is_update(const client_operation&);

/// Whether it is an update with the outcome ok, other than one that was refused (the result is
/// `false`) or that found a queue or stack empty.
[[nodiscard]] bool is_ok_update(const client_operation&);

/// Whether the built-in models learn the state from the operation: it only reads, or it is `drain`.
[[nodiscard]] bool is_observation(const client_operation&);

/// Whether a built-in model lets a working server refuse the operation, like a `cas` whose
/// comparison is false.
[[nodiscard]] bool is_refusable(const client_operation&);

/// One entry per function, sorted by name. Leaves out the operations that check_from() assumed.
[[nodiscard]] std::vector<function_count> count_operations(const client_history&);

/// `write: 3 ok, 17 failed, 0 unknown`.
[[nodiscard]] std::string to_text(const function_count&);

}  // namespace partita
