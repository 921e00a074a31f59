// The calls of native AIO and io_uring.

#include <algorithm>
#include <bit>

#include "../async/native_aio.hpp"
#include "../async/uring_request.hpp"
#include "../files/descriptor_table.hpp"
#include "../files/event_files.hpp"
#include "../host/machine.hpp"
#include "../tasks/crash_points.hpp"
#include "../tasks/gaps.hpp"
#include "../tasks/signals.hpp"
#include "change_calls.hpp"
#include "dispatch.hpp"

namespace partita::guest::async {
namespace {

/// The call with that function, unless the machine lacks both interfaces.
template <auto Function, typename... Arguments>
long if_available(Arguments... arguments) {
    if (machine().has_async_io) return Function(arguments...);
    return withhold_call("refused because of async-io=off", -ENOSYS);
}

template <auto Function>
void add_call(long number) {
    [&]<typename... Arguments>(long (*)(Arguments...)) {
        on(number, if_available<Function, Arguments...>);
    }(Function);
}

long mask_while_waiting(user<signal_set> mask, std::size_t size) {
    if (mask.is_null()) return 0;
    if (size != sizeof(signal_set)) return -EINVAL;
    mask_during_call(TRY(mask.read()));
    return 0;
}

struct aio_mask {
    user<signal_set> mask;
    std::size_t size = 0;
};

long collect_aio_with_mask(long id, long count_min, long count_max, user<io_event> events,
                           user<timespec> timeout, user<aio_mask> mask) {
    if (!mask.is_null()) {
        const aio_mask argument = TRY(mask.read());
        TRY(mask_while_waiting(argument.mask, argument.size));
    }
    return collect_aio(id, count_min, count_max, events, timeout);
}

// ---- io_uring_setup ----

long check_ring_flags(const io_uring_params& parameters) {
    constexpr unsigned known_flags =
        IORING_SETUP_IOPOLL | IORING_SETUP_SQPOLL | IORING_SETUP_SQ_AFF | IORING_SETUP_CQSIZE |
        IORING_SETUP_CLAMP | IORING_SETUP_ATTACH_WQ | IORING_SETUP_R_DISABLED |
        IORING_SETUP_SUBMIT_ALL | IORING_SETUP_COOP_TASKRUN | IORING_SETUP_TASKRUN_FLAG;
    // Those up to Linux 6.15. Many programs try them first, so the refusal is a gap only if
    // the process then fails without a ring.
    constexpr unsigned newer_flags = ((1U << 18) - 1) & ~known_flags;
    const unsigned flags = parameters.flags;
    if (has(flags, ~(known_flags | newer_flags)) ||
        std::ranges::count(parameters.resv, 0U) != std::ssize(parameters.resv))
        return -EINVAL;
    if (has(flags, newer_flags)) {
        this_process().refused_ring_flags = flags & newer_flags;
        return -EINVAL;
    }
    const bool has_thread = has(flags, IORING_SETUP_SQPOLL);
    if ((has(flags, IORING_SETUP_SQ_AFF) &&
         (!has_thread || parameters.sq_thread_cpu >= machine().processors)) ||
        (has(flags, IORING_SETUP_COOP_TASKRUN) && has_thread) ||
        (has(flags, IORING_SETUP_TASKRUN_FLAG) && !has(flags, IORING_SETUP_COOP_TASKRUN)))
        return -EINVAL;
    if (has(flags, IORING_SETUP_ATTACH_WQ)) {
        const long error = description_of<uring>(as<int>(parameters.wq_fd), -EINVAL).error();
        if (error != 0) return error == -EBADF ? -ENXIO : error;
    }
    return has(flags, IORING_SETUP_R_DISABLED) ? missing("a ring that starts disabled", -EINVAL)
                                               : 0;
}

/// Returns the size of a queue, which is a power of two.
long queue_entries(unsigned wanted, unsigned entries_max, bool clamps) {
    if (wanted == 0 || (wanted > entries_max && !clamps)) return -EINVAL;
    return std::bit_ceil(std::min(wanted, entries_max));
}

long set_up_ring(unsigned entries, user<io_uring_params> pointer) {
    constexpr unsigned submissions_max = 32768;
    if (machine().refuses_rings)
        return withhold_call("refused because of docker-rules=on, as Docker does", -EPERM);
    io_uring_params parameters = TRY(pointer.read());
    TRY(check_ring_flags(parameters));
    const bool clamps = has(parameters.flags, IORING_SETUP_CLAMP);
    parameters.sq_entries = as<unsigned>(TRY(queue_entries(entries, submissions_max, clamps)));
    parameters.cq_entries =
        has(parameters.flags, IORING_SETUP_CQSIZE)
            ? as<unsigned>(TRY(queue_entries(parameters.cq_entries, 2 * submissions_max, clamps)))
            : 2 * parameters.sq_entries;
    if (parameters.cq_entries < parameters.sq_entries) return -EINVAL;
    parameters.features =
        IORING_FEAT_SINGLE_MMAP | IORING_FEAT_NODROP | IORING_FEAT_SUBMIT_STABLE |
        IORING_FEAT_RW_CUR_POS | IORING_FEAT_CUR_PERSONALITY | IORING_FEAT_FAST_POLL |
        IORING_FEAT_POLL_32BITS | IORING_FEAT_SQPOLL_NONFIXED | IORING_FEAT_EXT_ARG |
        IORING_FEAT_NATIVE_WORKERS | IORING_FEAT_CQE_SKIP | IORING_FEAT_LINKED_FILE;
    auto ring = std::make_shared<uring>(parameters);
    TRY(pointer.write(parameters));
    this_process().refused_ring_flags = 0;
    return add_descriptor(std::move(ring), O_CLOEXEC);
}

// ---- io_uring_enter ----

/// Applies the last two arguments of io_uring_enter, and returns the deadline.
long prepare_ring_wait(unsigned flags, long argument, std::size_t size) {
    if (!has(flags, IORING_ENTER_EXT_ARG)) {
        TRY(mask_while_waiting({argument}, size));
        return never;
    }
    if (size != sizeof(io_uring_getevents_arg)) return -EINVAL;
    const auto options = TRY(user<io_uring_getevents_arg>{argument}.read());
    // Later headers have another name for the padding.
    [[maybe_unused]] const auto& [set_address, set_bytes, padding, time_address] = options;
    if (padding != 0) return -EINVAL;
    TRY(mask_while_waiting({as<long>(options.sigmask)}, options.sigmask_sz));
    if (options.ts == 0) return never;
    const long time = read_ring_time(options.ts);
    return time == -EFAULT ? time : deadline_after(std::max(time, 0L));
}

/// What the first attempt of io_uring_enter has found.
struct ring_wait {
    long deadline = never;
    std::uint64_t timeouts = 0;
};

long await_completions(uring& ring, unsigned count_min, const ring_wait& start) {
    ring.flush_overflow();
    const unsigned count = ring.unread_completions();
    // A timeout ends the wait, however many completions are missing.
    if (count >= std::min(count_min, ring.completion_entries) || ring.timeouts != start.timeouts) {
        // A loop of such calls must let time pass.
        const call_state& call = this_thread().call;
        return count == 0 && call.progress == 0 && !call.is_retry ? wait_until(0, 0) : 0;
    }
    watch(ring.waiters, POLLIN);
    const long outcome = wait_until(start.deadline, -ETIME, interruption::always_fails);
    const bool is_over = outcome != blocked || next_signal(this_thread()) != 0;
    return is_over && count != 0 ? 0 : outcome;
}

long enter_ring(int number, unsigned count, unsigned count_min, unsigned flags, long argument,
                std::size_t size) {
    if (has(flags, ~(IORING_ENTER_GETEVENTS | IORING_ENTER_SQ_WAKEUP | IORING_ENTER_SQ_WAIT |
                     IORING_ENTER_EXT_ARG)))
        return -EINVAL;
    uring& ring = *TRY(description_of<uring>(number, -EOPNOTSUPP));
    call_state& call = this_thread().call;
    long& submitted = call.progress;
    if (!call.scratch) {
        const std::uint64_t timeouts = ring.timeouts;
        if (has(ring.setup_flags, IORING_SETUP_SQPOLL)) {
            ring.submit(ring.submission_entries);
            submitted = count;
        } else {
            submitted = ring.submit(count);
        }
        if (submitted != count || !has(flags, IORING_ENTER_GETEVENTS)) return submitted;
        const long deadline = prepare_ring_wait(flags, argument, size);
        if (deadline < 0) return submitted != 0 ? submitted : deadline;
        call.scratch = std::make_shared<ring_wait>(ring_wait{deadline, timeouts});
    }
    const long outcome =
        await_completions(ring, count_min, *static_cast<ring_wait*>(call.scratch.get()));
    return outcome == blocked || submitted == 0 ? outcome : submitted;
}

// ---- io_uring_register ----

long describe_operations(long address, unsigned count) {
    constexpr unsigned last_opcode = IORING_OP_SOCKET;
    constexpr unsigned count_max = 256;
    if (address == 0 || count > count_max) return -EINVAL;
    count = std::min(count, last_opcode + 1);
    const std::string bytes =
        TRY(read_bytes({address}, sizeof(io_uring_probe) + count * sizeof(io_uring_probe_op)));
    if (bytes.find_first_not_of('\0') != std::string::npos) return -EINVAL;
    const user<io_uring_probe_op> rows{address + long{sizeof(io_uring_probe)}};
    for (unsigned opcode = 0; opcode < count; ++opcode) {
        io_uring_probe_op row{};
        row.op = as<std::uint8_t>(opcode);
        row.flags = is_supported_operation(opcode) ? IO_URING_OP_SUPPORTED : 0;
        TRY((rows + opcode).write(row));
    }
    return user<std::array<std::uint8_t, 2>>{address}.write({last_opcode, as<std::uint8_t>(count)});
}

long register_counter(uring& ring, user<int> number, bool counts_only_late_completions) {
    if (ring.counter) return -EBUSY;
    int descriptor = 0;
    TRY(copy_from_user(&descriptor, number.address, sizeof descriptor));
    ring.counter = TRY(description_of<event_counter>(descriptor, -EINVAL))->shared_from_this();
    ring.counts_only_late_completions = counts_only_late_completions;
    return 0;
}

/// IORING_REGISTER_FILES2 and IORING_REGISTER_BUFFERS2. Tags are not among the features.
long create_table(auto& table, user<io_uring_rsrc_register> pointer, unsigned size) {
    if (size != sizeof(io_uring_rsrc_register)) return -EINVAL;
    const io_uring_rsrc_register request = TRY(pointer.read());
    if (request.resv2 != 0 || request.tags != 0 ||
        has(request.flags, ~IORING_RSRC_REGISTER_SPARSE) ||
        (request.flags != 0 && request.data != 0))
        return -EINVAL;
    return table.create({as<long>(request.data)}, request.nr);
}

long update_table(auto& table, user<io_uring_rsrc_update2> pointer, unsigned size) {
    if (size != sizeof(io_uring_rsrc_update2)) return -EINVAL;
    const io_uring_rsrc_update2 request = TRY(pointer.read());
    if (request.nr == 0 || request.resv != 0 || request.resv2 != 0 || request.tags != 0)
        return -EINVAL;
    return table.update(request.offset, {as<long>(request.data)}, request.nr);
}

long change_buffer_ring(uring& ring, unsigned command, user<io_uring_buf_reg> pointer) {
    const io_uring_buf_reg request = TRY(pointer.read());
    // Later headers give names to some of the reserved bytes, which follow the group.
    const std::string_view reserved =
        std::string_view(as<const char*>(&request), sizeof request)
            .substr(offsetof(io_uring_buf_reg, bgid) + sizeof request.bgid);
    if (reserved.find_first_not_of('\0') != std::string_view::npos) return -EINVAL;
    return command == IORING_REGISTER_PBUF_RING ? ring.provided.add_ring(request)
                                                : ring.provided.remove_ring(request.bgid);
}

long register_with_ring(int number, unsigned command, long address, unsigned count) {
    if (command > IORING_UNREGISTER_PBUF_RING) return -EINVAL;
    uring& ring = *TRY(description_of<uring>(number, -EOPNOTSUPP));
    const bool has_arguments = address != 0 || count != 0;
    switch (command) {
        case IORING_REGISTER_BUFFERS:
            return address == 0 ? -EFAULT : ring.buffers.create({address}, count);
        case IORING_REGISTER_BUFFERS2:
            return create_table(ring.buffers, {address}, count);
        case IORING_REGISTER_BUFFERS_UPDATE:
            return update_table(ring.buffers, {address}, count);
        case IORING_UNREGISTER_BUFFERS:
            return has_arguments ? -EINVAL : ring.buffers.destroy();
        case IORING_REGISTER_FILES:
            return address == 0 ? -EFAULT : ring.files.create({address}, count);
        case IORING_REGISTER_FILES2:
            return create_table(ring.files, {address}, count);
        case IORING_REGISTER_FILES_UPDATE: {
            const auto request = TRY(user<io_uring_rsrc_update>{address}.read());
            if (count == 0 || request.resv != 0) return -EINVAL;
            return ring.files.update(request.offset, {as<long>(request.data)}, count);
        }
        case IORING_REGISTER_FILES_UPDATE2:
            return update_table(ring.files, {address}, count);
        case IORING_UNREGISTER_FILES:
            return has_arguments ? -EINVAL : ring.files.destroy();
        case IORING_REGISTER_EVENTFD:
        case IORING_REGISTER_EVENTFD_ASYNC:
            if (count != 1) return -EINVAL;
            return register_counter(ring, {address}, command == IORING_REGISTER_EVENTFD_ASYNC);
        case IORING_UNREGISTER_EVENTFD:
            if (has_arguments) return -EINVAL;
            return std::exchange(ring.counter, nullptr) ? 0 : -ENXIO;
        case IORING_REGISTER_PROBE:
            return describe_operations(address, count);
        case IORING_REGISTER_PBUF_RING:
        case IORING_UNREGISTER_PBUF_RING:
            return count != 1 ? -EINVAL : change_buffer_ring(ring, command, {address});
        case IORING_REGISTER_PERSONALITY:
        case IORING_REGISTER_RESTRICTIONS:
            return missing("a personality or a restriction", -EINVAL);
        default:
            return -EINVAL;  // as on a kernel that is older than the command
    }
}

}  // namespace
}  // namespace partita::guest::async

namespace partita::guest {

void add_async_calls() {
    using namespace async;
    set_call_functions({dispatch, [](const thread& worker) {
                            return has_unvisited_states() && changes_without_site(worker);
                        }});
    add_call<set_up_aio>(SYS_io_setup);
    add_call<destroy_aio>(SYS_io_destroy);
    add_call<submit_aio>(SYS_io_submit);
    add_call<cancel_aio>(SYS_io_cancel);
    add_call<collect_aio>(SYS_io_getevents);
    add_call<collect_aio_with_mask>(SYS_io_pgetevents);
    add_call<set_up_ring>(SYS_io_uring_setup);
    add_call<enter_ring>(SYS_io_uring_enter);
    add_call<register_with_ring>(SYS_io_uring_register);
}

}  // namespace partita::guest
