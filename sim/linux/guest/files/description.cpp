#include "description.hpp"

#include "../base/heap.hpp"
#include "../host/machine.hpp"
#include "../tasks/signals.hpp"

namespace partita::guest {
namespace {

constinit shared_state<ino_t> description_count;

}  // namespace

description::description(category own_category, int open_flags)
    : kind(own_category), flags(open_flags), identity(++*description_count) {}

struct stat description::status() {
    constexpr dev_t anonymous_device = 14;
    struct stat anonymous {};
    anonymous.st_dev = anonymous_device;
    anonymous.st_ino = identity;
    anonymous.st_mode = S_IRUSR | S_IWUSR;
    anonymous.st_nlink = 1;
    anonymous.st_blksize = page_bytes;
    return anonymous;
}

void description::notify(unsigned changed) {
    waiters.wake(changed);
    count_activity();
    if (has(flags, O_ASYNC) && has(changed, POLLIN | POLLHUP | POLLERR))
        signal_owner_of(*this, io_signal != 0 ? io_signal : SIGIO);
}

bool description::is_readable() const {
    return (flags & O_ACCMODE) == O_RDONLY || (flags & O_ACCMODE) == O_RDWR;
}

bool description::is_writable() const {
    return (flags & O_ACCMODE) == O_WRONLY || (flags & O_ACCMODE) == O_RDWR;
}

void signal_owner_of(const description& source, int signal) {
    const auto [type, id] = source.signal_owner;
    if (id == 0) return;
    siginfo_t details = signal_from_kernel(signal);
    if (signal == source.io_signal) {
        details.si_code = POLL_IN;
        details.si_band = readable;
        details.si_fd = source.io_descriptor;
    }
    if (type == F_OWNER_TID) {
        if (thread* const target = find_thread(id)) send_signal(*target, details);
        return;
    }
    for (auto& [own_id, each] : all_processes()) {
        if (id == (type == F_OWNER_PGRP ? each.group : own_id)) send_signal(each, details);
    }
}

long or_wait(description& target, long outcome, unsigned event, bool nonblocking) {
    if (outcome != -EAGAIN) return outcome;
    if (nonblocking || has(target.flags, O_NONBLOCK)) {
        // An earlier attempt may have blocked, and its deadline no longer applies.
        return this_thread().call.is_retry ? -EAGAIN : wait_until(0, -EAGAIN);
    }
    const long timeout = event == POLLIN ? target.receive_timeout : target.send_timeout;
    watch(target.waiters, event | POLLERR | POLLHUP | POLLRDHUP);
    return wait_until(deadline_after(timeout), -EAGAIN,
                      timeout == never ? interruption::restarts : interruption::always_fails);
}

long traced(const io_buffer& buffer, long outcome) {
    if (outcome > 0 && machine().traces_calls) this_thread().call.digest = buffer.digest();
    return outcome;
}

}  // namespace partita::guest
