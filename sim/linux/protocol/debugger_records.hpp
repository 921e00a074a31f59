#pragma once

#include "records.hpp"

/// Records with which the simulator stops and examines the programs of a machine. They are allowed
/// whenever the guest kernel waits for records, and the programs cannot notice them. The simulator
/// reads the memory of the real processes itself, and writes its breakpoints there.
namespace partita::protocol {

constexpr record_kind debugger_record(std::uint16_t code) { return {subject::debugger, code}; }

/// The general registers, the instruction pointer and the flags, in the order of ucontext_t.
inline constexpr std::size_t inspected_registers = 18;
/// The floating-point and SSE registers, in the layout of `fxsave`.
inline constexpr std::size_t vector_register_bytes = 512;

// ---- to the guest kernel ----

/// Replaces the earlier conditions. Data: the addresses of the breakpoints, as int64_t.
struct set_stops {
    static constexpr record_kind kind = debugger_record(1);
    std::int32_t stepped_thread = 0;  ///< stops after its next instruction; 0: none
    std::uint16_t is_attached = 0;    ///< stops at breakpoints, ticks and the end of a process
    std::uint16_t at_calls = 0;       ///< stops whenever a thread leaves the guest kernel
};

/// The answers are a `process_state` for each process, each followed by its `memory_range` and
/// `thread_state` records, and then `listing_ended`.
struct list_processes {
    static constexpr record_kind kind = debugger_record(2);
};

// ---- to the simulator ----

enum class stop_reason : std::int32_t { call, breakpoint, step, tick, dying };

/// No thread runs until the reply.
struct thread_stopped {
    static constexpr record_kind kind = debugger_record(3);
    stop_reason reason{};
    std::int32_t process = 0;
    std::int32_t real_process = 0;
    std::int32_t thread = 0;
    std::int64_t instruction = 0;
    std::int64_t status = 0;  ///< of a dying process, as from wait()
};

/// Data: its name and its real executable, each followed by a null byte, and its auxiliary vector.
struct process_state {
    static constexpr record_kind kind = debugger_record(4);
    std::int32_t process = 0;
    std::int32_t real_process = 0;
    std::uint32_t job = 0;
};

/// Data: the real file that it maps, if any.
struct memory_range {
    static constexpr record_kind kind = debugger_record(5);
    std::int64_t start = 0;
    std::int64_t end = 0;
    std::int64_t offset = 0;
    std::int64_t protection = 0;
};

/// Data: its vector registers, and then its name.
struct thread_state {
    static constexpr record_kind kind = debugger_record(6);
    std::int32_t thread = 0;
    std::int32_t awaits_child = 0;
    std::int64_t thread_pointer = 0;
    std::int64_t registers[inspected_registers] = {};
};

struct listing_ended {
    static constexpr record_kind kind = debugger_record(7);
};

}  // namespace partita::protocol
