#pragma once

#include "machine_records.hpp"

/// Records with which a person follows a trial in real time; see partita/processes/watching.hpp.
/// When they come depends on the speed of the computer, so they overtake all others, and change
/// nothing in a trial that continues.
namespace partita::protocol {

// ---- to the guest kernel ----

/// Follows `configure`. Without it, the guest kernel sends none of the records below.
struct start_watching {
    static constexpr record_kind kind = machine_record(40);
};

/// Ends the machine when it next reads records. Allowed at any time. The answers are
/// `machine_halting`, a `thread_wait` for each thread of each job, and `machine_halted`.
struct halt_machine {
    static constexpr record_kind kind = machine_record(41);
};

// ---- to the simulator ----

/// A copy of a `job_output`, which may stay in a buffer for much longer. Data: the bytes.
struct output_copy {
    static constexpr record_kind kind = machine_record(42);
    std::uint32_t stream = 0;
};

/// A thread has used another tick of processor time. The answer is `reply` or `halt_machine`.
struct may_halt {
    static constexpr record_kind kind = machine_record(43);
};

struct machine_halting {
    static constexpr record_kind kind = machine_record(45);
};

struct machine_halted {
    static constexpr record_kind kind = machine_record(44);
};

}  // namespace partita::protocol
