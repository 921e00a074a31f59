#pragma once

#include <initializer_list>
#include <utility>

#include "../base/user_memory.hpp"
#include "../tasks/process.hpp"

// Connects the rows of the table of calls to their functions.
namespace partita::guest {

struct call_handler {
    long (*invoke)(void (*function)(), const long* arguments) = nullptr;
    void (*function)() = nullptr;
};
/// Ignores a call that this processor lacks. Requires: any other has a row that is not refused, and
/// has no handler yet.
void set_handler(long number, const call_handler&);

template <typename Argument>
Argument argument_from(long word) {
    static_assert(!std::is_pointer_v<Argument>, "a pointer of a program is a user<T>");
    if constexpr (std::is_integral_v<Argument>) {
        return as<Argument>(word);
    } else {
        return Argument{word};
    }
}

template <typename Result, typename... Arguments>
call_handler handler_of(Result (*function)(Arguments...)) {
    const auto invoke = [](void (*target)(), const long* words) -> long {
        return [&]<std::size_t... Index>(std::index_sequence<Index...>) {
            return as<Result (*)(Arguments...)>(target)(argument_from<Arguments>(words[Index])...);
        }
        (std::index_sequence_for<Arguments...>{});
    };
    return {invoke, as<void (*)()>(function)};
}

/// Answers a system call with a function of its arguments, which are integers or user<T>. An
/// ignored call needs no function, and then returns 0.
void on(long number, auto function) { set_handler(number, handler_of(+function)); }
void on(std::initializer_list<long> numbers, auto function) {
    for (const long number : numbers) on(number, function);
}

/// Runs one attempt of a system call of the current thread.
long dispatch(const call_request&);
/// Asserts that each complete or partial row has a function. Call after all of the following.
void check_handlers();

// Each is defined in the file of its name.
void add_async_calls();
void add_descriptor_calls();
void add_event_calls();
void add_file_calls();
void add_identity_calls();
void add_machine_calls();
void add_memory_calls();
void add_path_calls();
void add_poll_calls();
void add_process_calls();
void add_scheduling_calls();
void add_signal_calls();
void add_socket_calls();
void add_time_calls();
void add_transfer_calls();
// add_identity_calls() calls this.
void add_capability_calls();
// add_path_calls() calls these.
void add_attribute_calls();
void add_extended_calls();

}  // namespace partita::guest
