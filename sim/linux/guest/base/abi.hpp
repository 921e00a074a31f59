#pragma once

#include <elf.h>
#include <errno.h>

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "../../processor/facts.hpp"
#include "../../protocol/records.hpp"

/// The guest kernel: a small Linux that answers the system calls of a node's programs inside their
/// processes. docs/guest-kernel.md explains it.
///
/// This code runs in a signal handler with the program's thread pointer, so it has no C library,
/// exceptions, run-time type information or static constructors.
namespace partita::guest {

using processor::register_word;
using protocol::kernel_address;
using protocol::page_bytes;

// Times are in nanoseconds.
inline constexpr long microsecond = 1'000;
inline constexpr long millisecond = 1'000'000;
inline constexpr long second = 1'000'000'000;
inline constexpr long never = INT64_MAX;

/// Converts between the integers and pointers that registers hold.
template <typename Target, typename Source>
constexpr Target as(Source value) {
    return (Target)value;  // NOLINT(performance-no-int-to-ptr)
}

constexpr long whole_pages(long bytes) { return (bytes + page_bytes - 1) & -page_bytes; }

/// Whether `value` has any of the bits.
constexpr bool has(auto value, auto bits) { return (as<long>(value) & as<long>(bits)) != 0; }

extern "C" long real_call(long, long, long, long, long, long, long);

/// Calls the real kernel. Like every function here, returns a negative errno on failure.
template <typename... Arguments>
long real(long number, Arguments... arguments) {
    const long words[6] = {as<long>(arguments)...};
    return real_call(number, words[0], words[1], words[2], words[3], words[4], words[5]);
}

/// An entry of the real auxiliary vector, or 0. `first_stack` is the stack pointer with which the
/// real process began.
inline long real_auxiliary_value(const long* first_stack, long key) {
    // The number of arguments, the arguments and the variables precede the vector.
    const long* word = first_stack + 1 + *first_stack + 1;
    while (*word++ != 0) continue;
    while (word[0] != AT_NULL && word[0] != key) word += 2;
    return word[0] == key ? word[1] : 0;
}

/// Ends the trial as inconclusive, because it reached a limit of Partita. `reason` has the form
/// `KIND: DETAILS`, such as `thread limit: a node has more than 4,096 threads`. Does not allocate.
[[noreturn]] void reach_limit(std::string_view reason);

enum class shortage : unsigned char { processes, descriptors, memory };

/// Ends the trial without a result, because the real computer has refused something.
[[noreturn]] void end_with(shortage);

}  // namespace partita::guest

#define GUEST_QUOTED(text) #text
#define GUEST_LINE(line) GUEST_QUOTED(line)
/// Ends the trial, with a message that blames Partita, unless the condition holds.
#define GUEST_ASSERT(condition)                                                              \
    ((condition) ? void()                                                                    \
                 : ::partita::guest::reach_limit(                                            \
                       "defect of Partita: the guest kernel's assertion failed at " __FILE__ \
                       ":" GUEST_LINE(__LINE__) ": " #condition))
