// The program with which `partita doctor` tries a computer: two processes increment one number
// without a lock. It needs no C library, so it runs wherever the guest kernel does.
#include <signal.h>
#include <sys/ipc.h>

#include <array>

#include "../processor/facts.hpp"

using partita::processor::system_call;

extern "C" [[noreturn]] void run_race() {
    constexpr long owner_mode = 0600;
    const long segment = system_call(SYS_shmget, IPC_PRIVATE, sizeof(long), owner_mode);
    // NOLINTNEXTLINE(performance-no-int-to-ptr): the call returns an address
    auto* const total = reinterpret_cast<volatile long*>(system_call(SYS_shmat, segment));
    std::array<int, 2> ends{};
    system_call(SYS_pipe2, reinterpret_cast<long>(ends.data()));
    const bool is_child = system_call(SYS_clone, SIGCHLD) == 0;

    const long value = *total;
    if (!partita::processor::has_single_steps) system_call(SYS_getpid);
    *total = value + 1;

    char byte = 0;
    system_call(is_child ? SYS_write : SYS_read, is_child ? ends[1] : ends[0],
                reinterpret_cast<long>(&byte), 1);
    for (;;) system_call(SYS_exit_group, is_child || *total == 2 ? 0 : 1);
}
