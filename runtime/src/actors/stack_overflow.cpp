#include "actors/stack_overflow.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <charconv>
#include <csignal>
#include <cstddef>
#include <memory>
#include <mutex>
#include <string_view>
#include <utility>

#include "actors/actor_cell.hpp"
#include "actors/fiber.hpp"

namespace partita::detail {
namespace {

/// The handler cannot run on the stack that has overflowed.
class signal_stack {
   public:
    signal_stack() = default;
    signal_stack(const signal_stack&) = delete;
    signal_stack& operator=(const signal_stack&) = delete;
    ~signal_stack() {
        stack_t current{};
        if (!memory_ || sigaltstack(nullptr, &current) != 0 || current.ss_sp != memory_.get())
            return;
        current.ss_flags = SS_DISABLE;
        sigaltstack(&current, nullptr);
    }

    /// Does nothing if the thread has one.
    void install() {
        stack_t current{};
        if (sigaltstack(nullptr, &current) != 0 || (current.ss_flags & SS_DISABLE) == 0) return;
        if (!memory_) memory_ = std::make_unique<region>();
        const stack_t own{.ss_sp = memory_.get(), .ss_flags = 0, .ss_size = sizeof(region)};
        sigaltstack(&own, nullptr);
    }

   private:
    using region = std::array<std::byte, 64 * 1024>;
    std::unique_ptr<region> memory_;
};

struct sigaction earlier_action {};
std::atomic<bool> has_passed_on = false;

/// Allocates nothing, because the overflow may have happened within malloc().
void print_overflow(const fiber& culprit) {
    constexpr std::size_t name_bytes_max = 100;
    std::array<char, 256> line{};
    char* end = line.data();
    const auto append = [&](std::string_view text) { end = std::ranges::copy(text, end).out; };
    const std::string_view name = culprit.actor().name;
    append("stack overflow in the fiber actor '");
    append(name.substr(0, name_bytes_max));
    append("': its stack has ");
    end = std::to_chars(end, line.data() + line.size(), culprit.stack_bytes() / 1024).ptr;
    append(" KiB; see set_fiber_stack_bytes()\n");
    [[maybe_unused]] const auto count =
        ::write(STDERR_FILENO, line.data(), static_cast<std::size_t>(end - line.data()));
}

void on_segmentation_fault(int number, siginfo_t* details, void*) {
    // The earlier handler may call this one in turn, if a fork has inherited both.
    if (has_passed_on.exchange(true)) earlier_action = {};
    const bool is_fault = details->si_code > 0;
    const fiber* const running = fiber::running();
    if (is_fault && running != nullptr && running->is_in_guard(details->si_addr))
        print_overflow(*running);
    sigaction(number, &earlier_action, nullptr);
    // A fault repeats itself after the return, but a signal that was sent does not.
    if (!is_fault) (void)raise(number);
}

}  // namespace

void report_stack_overflows() {
    thread_local signal_stack stack;
    stack.install();
    static std::mutex mutex;
    const std::lock_guard guard(mutex);
    // Once in each process: a handler that the program installs later must stay in front.
    static pid_t handled_process = 0;
    if (std::exchange(handled_process, getpid()) == getpid()) return;
    struct sigaction action {};
    if (sigaction(SIGSEGV, nullptr, &action) != 0 || action.sa_sigaction == &on_segmentation_fault)
        return;
    earlier_action = action;
    has_passed_on = false;
    action.sa_sigaction = &on_segmentation_fault;
    action.sa_flags = SA_SIGINFO | SA_ONSTACK;
    sigaction(SIGSEGV, &action, nullptr);
}

}  // namespace partita::detail
