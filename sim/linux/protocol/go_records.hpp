#pragma once

#include "thread_records.hpp"

/// Records about the goroutines of a test program of Go. The simulator finds their structures in
/// the executable, and the guest kernel reads them in the program's memory.
namespace partita::protocol {

/// To the simulator: the lowest executable range of a process. Data: the path of its file. The
/// reply is a number for that process, from 1, or 0 unless its goroutines can be read.
struct describe_go {
    static constexpr record_kind kind = thread_record(48);
    std::uint64_t start = 0;
    std::uint64_t offset = 0;
    std::int64_t file_bytes = 0;
};

/// Precedes a reply other than 0.
struct go_layout {
    static constexpr record_kind kind = thread_record(49);

    // Addresses.
    std::int64_t goroutines = 0;    ///< a slice of pointers
    std::int64_t heap = 0;          ///< the allocator's state
    std::int64_t wait_reasons = 0;  ///< an array of strings
    std::int64_t finalizers = 0;    ///< the first of the blocks of those that are due
    std::int64_t cleanups = 0;      ///< the same for clean-ups; 0 before Go 1.25
    std::int64_t module = 0;        ///< describes the executable
    std::int64_t data = 0;
    std::int64_t data_end = 0;
    std::int64_t bss = 0;
    std::int64_t bss_end = 0;
    std::int64_t test_runner = 0;  ///< the function that calls each test
    std::int64_t test_runner_end = 0;

    // Offsets of members. go_layout.cpp has their names in Go.
    std::int64_t heap_spans = 0;
    std::int64_t module_next = 0;
    std::int64_t cleanups_next = 0;
    std::int64_t goroutine_id = 0;
    std::int64_t goroutine_thread = 0;
    std::int64_t goroutine_status = 0;
    std::int64_t goroutine_reason = 0;
    std::int64_t goroutine_stack = 0;
    std::int64_t goroutine_context = 0;
    std::int64_t goroutine_waiters = 0;
    std::int64_t context_stack = 0;
    std::int64_t context_instruction = 0;
    std::int64_t context_frame = 0;
    std::int64_t waiter_goroutine = 0;
    std::int64_t waiter_element = 0;
    std::int64_t waiter_channel = 0;
    std::int64_t waiter_next_in_queue = 0;
    std::int64_t waiter_next_of_goroutine = 0;
    std::int64_t condition_waiters = 0;
    std::int64_t span_start = 0;
    std::int64_t span_pages = 0;
    std::int64_t span_object_bytes = 0;
    std::int64_t span_state = 0;
    std::int64_t span_class = 0;
    std::int64_t span_specials = 0;
    std::int64_t special_next = 0;
    std::int64_t special_offset = 0;
    std::int64_t special_kind = 0;  ///< follows the offset, whose size depends on the release
};

/// To the simulator. Data: why it waits, a null byte, and its return addresses as uint64_t.
struct goroutine_wait {
    static constexpr record_kind kind = thread_record(50);
    std::uint64_t id = 0;
    std::uint32_t process = 0;  ///< from `describe_go`
    std::uint32_t runs_test = 0;
};

/// The goroutines of the preceding `goroutine_wait` records can never continue.
struct goroutines_stuck {
    static constexpr record_kind kind = thread_record(51);
    std::uint32_t exits = 0;  ///< their process exits with 0; otherwise one of them runs a test
};

enum class go_obstacle : std::uint32_t { none, busy_thread, plugins, large_memory };

/// The goroutines of the preceding `goroutine_wait` records are blocked when their process exits
/// with 0, and it is not known whether they can continue.
struct goroutines_unchecked {
    static constexpr record_kind kind = thread_record(52);
    go_obstacle obstacle = go_obstacle::none;
};

}  // namespace partita::protocol
