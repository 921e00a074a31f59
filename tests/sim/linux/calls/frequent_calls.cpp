// The guest kernel replaces the instructions of frequent calls. A program must not notice.

#include <array>
#include <cstdint>
#include <thread>

#include "support.hpp"

namespace conformance {
namespace {

/// Far more than it takes until a call is replaced.
constexpr int repeats = 600;

TEST(frequent_calls, keep_registers_while_threads_switch) {
    std::array<std::uint64_t, 2> changes{};
    const auto yield_often = [&](std::size_t index) {
        for (std::uint64_t count = 0; count < repeats; ++count)
            changes.at(index) |= changes_of_call(SYS_sched_yield, count << 8 | index);
    };
    std::thread other(yield_often, 1);
    yield_often(0);
    other.join();
    EQ(changes[0], 0);
    EQ(changes[1], 0);
}

TEST(frequent_calls, deliver_signals) {
    catch_signal(SIGUSR1);
    for (int count = 1; count <= repeats; ++count) {
        OK(kill(getpid(), SIGUSR1));
        EQ(caught(SIGUSR1), count);
    }
}

TEST(frequent_calls, block_and_work_in_a_child) {
    const pipe_ends requests = make_pipe();
    const pipe_ends replies = make_pipe();
    for (int count = 0; count < repeats; ++count) OK(getppid());
    const pid_t parent = getpid();
    const pid_t child = spawn([&] {
        for (int count = 0; count < repeats; ++count) put(replies.writer, take(requests.reader));
        EQ(getppid(), parent);
    });
    for (int count = 0; count < repeats; ++count) {
        put(requests.writer, std::to_string(count));
        EQ(take(replies.reader), std::to_string(count));
    }
    EQ(finish(child), 0);
}

TEST(frequent_calls, survive_a_mapping_below_the_executable) {
    const pid_t parent = getppid();
    for (int count = 0; count < repeats; ++count) EQ(getppid(), parent);
    constexpr std::size_t bytes = 0x10'0000;
    void* const wanted = reinterpret_cast<void*>(bytes);  // NOLINT(performance-no-int-to-ptr)
    EQ(mmap(wanted, bytes, PROT_READ | PROT_WRITE,
            MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE, -1, 0) == wanted,
       true);
    for (int count = 0; count < repeats; ++count) EQ(getppid(), parent);
    EQ(std::string(static_cast<char*>(wanted), bytes), std::string(bytes, '\0'));
}

}  // namespace
}  // namespace conformance
