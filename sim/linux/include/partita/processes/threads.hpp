#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <partita/runtime/describe.hpp>
#include <partita/runtime/ids.hpp>
#include <partita/text/result.hpp>

/// What a process_actor reports about the threads of its program. A thread's number counts from 1
/// at each start of the program, over all of its processes.
namespace partita {

struct stack_frame {
    std::string function{};   ///< empty without a symbol
    std::string file{};       ///< the executable or library
    std::string line{};       ///< `shop.cpp:12`; empty without debugging information
    bool is_runtime = false;  ///< in the C or C++ library
};
PARTITA_MESSAGE(stack_frame, function, file, line, is_runtime)

/// ` in sell (shop.cpp:12), called by main (shop.cpp:40)`; empty if nothing is known.
[[nodiscard]] std::string stack_text(const std::vector<stack_frame>&);

/// A note: a thread stalls.
struct thread_stall {
    std::string place{};
    duration time{0};
    std::uint32_t thread = 0;
    std::string name{};          ///< that the program has given the thread
    bool splits_access = false;  ///< between the read and the write of one instruction
    std::vector<stack_frame> stack{};
};
PARTITA_MESSAGE(thread_stall, place, time, thread, name, splits_access, stack)

/// `stalls for 4ms before munmap in unmap (file.c:12)`.
[[nodiscard]] std::string to_text(const thread_stall&);

/// A goroutine, or a thread of Python.
struct runtime_stack {
    std::string name{};   ///< `goroutine 7`, `thread 2`
    std::string state{};  ///< `chan receive`; may be empty
    bool stalls = false;
    std::vector<stack_frame> frames{};
};
PARTITA_MESSAGE(runtime_stack, name, state, stalls, frames)

/// A note: what the runtime of the program's language shows at a stall; see program::dumped_stall.
struct runtime_stacks {
    std::vector<runtime_stack> stacks{};  ///< the one that stalls first
};
PARTITA_MESSAGE(runtime_stacks, stacks)

/// `goroutine 7 stalls in cart.Add (cart.go:12)`, `goroutine 1 waits (chan receive) in ...`.
[[nodiscard]] std::string to_text(const runtime_stack&);

/// Describes the first few that wait at different places, in this order.
[[nodiscard]] std::string goroutines_text(const std::vector<runtime_stack>&);

/// A note: a test program of Go exits with 0, and has goroutines that can never continue.
struct goroutine_leak {
    std::vector<runtime_stack> goroutines{};  ///< each has a frame, and only those of its own code
};
PARTITA_MESSAGE(goroutine_leak, goroutines)

/// A test program of Go has exited with 0 and with blocked goroutines, which may be such a leak.
struct unchecked_goroutines {
    std::string obstacle;  ///< `plug-ins`
};
PARTITA_MESSAGE(unchecked_goroutines, obstacle)

/// Why trials cannot read the goroutines of this test program of Go. Empty if they can, and for
/// other files.
[[nodiscard]] std::string unread_goroutines_in(const std::string& executable);

/// Reads the executable now, so that the processes that this one forks need not.
void prepare_places(const std::string& executable);

/// A note: a process dies of SIGSEGV, SIGBUS, SIGILL, SIGFPE or SIGABRT.
struct crash_backtrace {
    std::string program;
    std::string signal;
    std::vector<stack_frame> stack{};  ///< of the thread that has received the signal
};
PARTITA_MESSAGE(crash_backtrace, program, signal, stack)

/// What one thread is doing.
struct thread_wait {
    std::string program;  ///< the name of its process
    std::uint32_t thread = 0;
    std::string name;
    std::string call;          ///< in which it is blocked; empty if it polls or computes
    std::string subject;       ///< `the connection to db:5432`, `a pipe`; may be empty
    std::uint32_t holder = 0;  ///< the thread that holds the mutex for which it waits
    duration waited{0};
    bool has_timeout = false;   ///< it will continue even if nothing else happens
    bool awaits_input = false;  ///< something outside its program can end the wait
    std::vector<stack_frame> stack{};
};

/// Describes the first few of the threads, in this order.
[[nodiscard]] std::string waits_text(const std::vector<thread_wait>&);
/// `10 minutes`, `90 seconds`.
[[nodiscard]] std::string time_in_words(duration);

/// A note: threads wait for each other, and nothing can end that.
struct program_deadlock {
    std::string description;
};
PARTITA_MESSAGE(program_deadlock, description)

/// An instruction in a loop without system calls, at which the thread lets others run. As a note,
/// it ends the trial, which must run again with this site.
struct loop_site {
    std::string place;
    std::uint8_t level =
        1;  ///< at level 1 it waits for at most 2 s, and at each next 32 times as long
    bool counts = false;  ///< the loop changes registers while it waits
    /// 0 if the loop waits. Otherwise it may be finite, and this selects one of the marks
    /// `/working`, `/unpaused`, `/timed`, `/long` and `/in-stall`; see docs/programs/command.md.
    std::uint8_t kind = 0;
    /// Threads with a lower number are not paused. In an interpreter, they run other code there.
    std::uint8_t first_thread = 0;
};
PARTITA_MESSAGE(loop_site, place, level, counts, kind, first_thread)

/// A note: a site begins to add time to a loop that may be finite.
struct loop_pause {
    std::uint32_t thread = 0;
    std::vector<stack_frame> stack;
    bool is_tentative = false;  ///< the trial has not been tried without it
};
PARTITA_MESSAGE(loop_pause, thread, stack, is_tentative)

/// A note: another thread has ended the loop of this thread's last `loop_pause`.
struct loop_release {
    std::uint32_t thread = 0;
};
PARTITA_MESSAGE(loop_release, thread)

/// The same sites, except that none causes a tentative `loop_pause`.
[[nodiscard]] std::vector<loop_site> without_tentative_pauses(std::vector<loop_site>);

/// `spin+0x10,wait+0x8/counting/2`, or `none`.
[[nodiscard]] std::string to_text(const std::vector<loop_site>&);
[[nodiscard]] result<std::vector<loop_site>> parse_loop_sites(std::string_view);

}  // namespace partita
