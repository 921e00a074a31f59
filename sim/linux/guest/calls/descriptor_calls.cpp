// The calls that apply to every kind of descriptor, and pipes.

#include <linux/close_range.h>
#include <sys/ioctl.h>

#include <bit>

#include "../files/descriptor_table.hpp"
#include "../files/file_tree.hpp"
#include "../files/pipe.hpp"
#include "../tasks/gaps.hpp"
#include "dispatch.hpp"

namespace partita::guest {
namespace {

descriptor_table& own_table() { return *this_process().descriptors; }

bool is_allowed_number(long number) {
    return number >= 0 && as<rlim_t>(number) < this_process().limits[RLIMIT_NOFILE].rlim_cur;
}

long duplicate_to(int from, int to, int flags) {
    description& target = *TRY(description_of(from, true));
    if (!is_allowed_number(to)) return -EBADF;
    if (from != to) own_table().put(to, {target.shared_from_this(), has(flags, O_CLOEXEC)});
    return to;
}

long close_descriptors(unsigned first, unsigned last, unsigned flags) {
    if (first > last || has(flags, ~(CLOSE_RANGE_CLOEXEC | CLOSE_RANGE_UNSHARE))) return -EINVAL;
    std::shared_ptr<descriptor_table>& table = this_process().descriptors;
    if (has(flags, CLOSE_RANGE_UNSHARE) && table.use_count() > 1)
        table = std::make_shared<descriptor_table>(*table);
    for (long number = first; number <= last && number < table->end(); ++number) {
        if (!has(flags, CLOSE_RANGE_CLOEXEC)) {
            table->close(as<int>(number));
        } else if (descriptor_table::entry* const slot = table->find(as<int>(number))) {
            slot->closes_on_exec = true;
        }
    }
    return 0;
}

long open_pipe(user<std::array<int, 2>> numbers, int flags) {
    if (has(flags, ~(O_CLOEXEC | O_NONBLOCK | O_DIRECT))) return -EINVAL;
    if (has(flags, O_DIRECT)) return missing("a pipe of packets (O_DIRECT)", -EINVAL);
    TRY(check_free_descriptors(2));
    const int first = own_table().lowest_free(0);
    TRY(numbers.write({first, own_table().lowest_free(first + 1)}));
    const auto pipe = make_pipe(this_process().credentials);
    for (const int access : {O_RDONLY, O_WRONLY})
        add_descriptor(std::make_shared<pipe_end>(pipe, access), flags);
    return 0;
}

long resize_pipe(pipe_end& end, unsigned bytes) {
    constexpr unsigned unprivileged_bytes_max = 1 << 20;  // fs.pipe-max-size
    constexpr unsigned bytes_max = 1U << 31;
    if (bytes > bytes_max) return -EINVAL;
    bytes = std::bit_ceil(std::max(bytes, as<unsigned>(page_bytes)));
    if (bytes > unprivileged_bytes_max && !this_process().credentials.can(CAP_SYS_RESOURCE))
        return -EPERM;
    if (bytes < end.buffer()->used_pages() * page_bytes) return -EBUSY;
    end.buffer()->capacity = bytes;
    end.notify_ends(writable);
    return bytes;
}

long set_status_flags(description& target, int flags) {
    const bool is_file = target.kind == description::category::file;
    const int changeable = O_APPEND | O_NONBLOCK | O_NOATIME | (is_file ? O_DIRECT : O_ASYNC);
    if (has(flags, O_DIRECT) && !is_file) return -EINVAL;
    target.flags = (target.flags & ~changeable) | (flags & changeable);
    return 0;
}

long set_signal_owner(description& target, const f_owner_ex& owner) {
    if (owner.type != F_OWNER_TID && owner.type != F_OWNER_PID && owner.type != F_OWNER_PGRP)
        return -EINVAL;
    if (owner.pid != 0 && owner.type != F_OWNER_PGRP && find_thread(owner.pid) == nullptr &&
        find_process(owner.pid) == nullptr)
        return -ESRCH;
    target.signal_owner = owner;
    return 0;
}

/// The commands of fcntl about who receives SIGIO, and those of one kind of description.
long control_description(description& target, int command, long argument) {
    const int value = as<int>(argument);
    pipe_end* const pipe = as_kind<pipe_end>(target);
    switch (command) {
        case F_SETFL:
            return set_status_flags(target, value);
        case F_SETOWN:
            return set_signal_owner(target,
                                    {value < 0 ? F_OWNER_PGRP : F_OWNER_PID, std::abs(value)});
        case F_GETOWN:
            return target.signal_owner.pid * (target.signal_owner.type == F_OWNER_PGRP ? -1 : 1);
        case F_SETOWN_EX:
            return set_signal_owner(target, TRY(user<f_owner_ex>{argument}.read()));
        case F_GETOWN_EX:
            return user<f_owner_ex>{argument}.write(target.signal_owner);
        case F_SETSIG:
            if (value < 0 || value > signal_max) return -EINVAL;
            target.io_signal = value;
            return 0;
        case F_GETSIG:
            return target.io_signal;
        case F_SETPIPE_SZ:
            return pipe == nullptr ? -EBADF : resize_pipe(*pipe, as<unsigned>(value));
        case F_GETPIPE_SZ:
            return pipe == nullptr ? -EBADF : as<long>(pipe->buffer()->capacity);
        default:
            return control_file(target, command, argument);
    }
}

long control_flags(int number, int command, long argument) {
    description& target = *TRY(description_of(number, true));
    TRY(enter_row(row_family::fcntl, command, -EINVAL));
    if (command == F_SETFL) target.io_descriptor = number;
    // Nothing would release a lock whose descriptor another thread has closed during the wait.
    const descriptor_table::entry* const slot = own_table().find(number);
    if (command == F_SETLKW && (slot == nullptr || slot->target.get() != &target)) return -EBADF;
    switch (command) {
        case F_DUPFD:
        case F_DUPFD_CLOEXEC:
            if (!is_allowed_number(as<int>(argument))) return -EINVAL;
            return add_descriptor(target.shared_from_this(), command == F_DUPFD ? 0 : O_CLOEXEC,
                                  as<int>(argument));
        case F_GETFD:
            return own_table().find(number)->closes_on_exec ? FD_CLOEXEC : 0;
        case F_SETFD:
            own_table().find(number)->closes_on_exec = has(argument, FD_CLOEXEC);
            return 0;
        case F_GETFL:
            return target.flags;
        default:
            return has(target.flags, O_PATH) ? -EBADF
                                             : control_description(target, command, argument);
    }
}

long control_device(int number, unsigned request, user<int> argument) {
    description& target = *TRY(description_of(number));
    TRY(enter_row(row_family::ioctl, request, -ENOTTY));
    if (request == FIOCLEX || request == FIONCLEX) {
        own_table().find(number)->closes_on_exec = request == FIOCLEX;
        return 0;
    }
    if (request != FIONBIO && request != FIOASYNC) return target.control(request, argument.address);
    target.io_descriptor = number;
    const int bit = request == FIONBIO ? O_NONBLOCK : O_ASYNC;
    const int flags = (target.flags & ~bit) | (TRY(argument.read()) != 0 ? bit : 0);
    TRY(set_status_flags(target, flags));
    return target.flags == flags ? 0 : -ENOTTY;
}

}  // namespace

void add_descriptor_calls() {
    on(SYS_close, [](int number) { return own_table().close(number) ? 0 : -EBADF; });
    on(SYS_close_range, close_descriptors);
    on(SYS_dup, [](int number) -> long {
        return add_descriptor(TRY(description_of(number, true))->shared_from_this(), 0);
    });
    on(SYS_dup2, [](int from, int to) { return duplicate_to(from, to, 0); });
    on(SYS_dup3, [](int from, int to, int flags) {
        return from == to || has(flags, ~O_CLOEXEC) ? -EINVAL : duplicate_to(from, to, flags);
    });
    on(SYS_fcntl, control_flags);
    on(SYS_ioctl, control_device);
    on(SYS_pipe, [](user<std::array<int, 2>> numbers) { return open_pipe(numbers, 0); });
    on(SYS_pipe2, open_pipe);
}

}  // namespace partita::guest
