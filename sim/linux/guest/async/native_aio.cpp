#include "native_aio.hpp"

#include <limits.h>

#include <algorithm>
#include <map>

#include "../base/heap.hpp"
#include "../files/descriptor_table.hpp"
#include "../files/event_files.hpp"
#include "../host/machine.hpp"
#include "../tasks/scheduler.hpp"
#include "operation.hpp"
#include "ring_memory.hpp"

namespace partita::guest::async {
namespace {

/// The start of the ring; see fs/aio.c. The events follow.
struct aio_ring_header {
    static constexpr unsigned linux_magic = 0xa10a10a1;

    unsigned id = 0;
    unsigned slots = 0;
    unsigned head = 0;  ///< the program may advance it
    unsigned tail = 0;
    unsigned magic = linux_magic;
    unsigned compatible_features = 1;
    unsigned incompatible_features = 0;
    unsigned header_bytes = sizeof(aio_ring_header);
};

class aio_context;
class aio_request;

struct aio_table {
    std::map<std::uint64_t, aio_context*> contexts;  ///< by the object of their memory
    long reserved_events = 0;
};
constinit shared_state<aio_table> aio_contexts;

/// Its mappings and its requests keep it alive.
class aio_context : public std::enable_shared_from_this<aio_context> {
   public:
    explicit aio_context(unsigned events)
        : bytes(ring_bytes(events)),
          memory(bytes),
          slots_(
              as<unsigned>((as<std::size_t>(bytes) - sizeof(aio_ring_header)) / sizeof(io_event))),
          reserved_events_(events) {
        memory.store(0, aio_ring_header{.slots = slots_});
        aio_contexts->contexts[memory.object()] = this;
        aio_contexts->reserved_events += events;
    }
    aio_context(const aio_context&) = delete;
    aio_context& operator=(const aio_context&) = delete;
    ~aio_context() { withdraw(); }

    /// Makes its id invalid.
    void withdraw() {
        aio_contexts->contexts.erase(memory.object());
        aio_contexts->reserved_events -= std::exchange(reserved_events_, 0);
    }
    [[nodiscard]] unsigned unread_events() const { return (tail_ + slots_ - head()) % slots_; }
    /// Each request needs a slot until its event has been read, and one slot stays empty.
    [[nodiscard]] bool has_room() const { return requests.size() + unread_events() + 1 < slots_; }

    void post(const io_event& event) {
        memory.store(offset_of(tail_), event);
        tail_ = (tail_ + 1) % slots_;
        memory.store(offsetof(aio_ring_header, tail), tail_);
        completions.wake();
        count_activity();
    }
    /// Moves at most `count_max` events to the program, and returns their number.
    long take_events(user<io_event> target, long count_max) {
        const unsigned first = head();
        const auto count = as<unsigned>(std::min<long>(unread_events(), count_max));
        for (unsigned index = 0; index < count; ++index)
            TRY((target + index).write(memory.load<io_event>(offset_of((first + index) % slots_))));
        if (count != 0) memory.store(offsetof(aio_ring_header, head), (first + count) % slots_);
        return count;
    }

    const long bytes;
    ring_memory memory;
    /// The child of a fork has the mapping, but not the context.
    const std::uint64_t owner = this_process().memory->identity();
    std::list<aio_request*> requests;  ///< that have not ended
    wait_queue completions;

   private:
    /// As on Linux, a context has room for at least twice the events that were requested.
    static long ring_bytes(unsigned events) {
        constexpr unsigned events_per_processor = 4;
        const unsigned slots =
            2 * std::max(events, events_per_processor * machine().processors) + 2;
        return whole_pages(as<long>(sizeof(aio_ring_header) + slots * sizeof(io_event)));
    }
    static std::size_t offset_of(unsigned slot) {
        return sizeof(aio_ring_header) + slot * sizeof(io_event);
    }
    [[nodiscard]] unsigned head() const {
        return memory.load<unsigned>(offsetof(aio_ring_header, head)) % slots_;
    }

    unsigned slots_;
    unsigned tail_ = 0;
    long reserved_events_;
};

class aio_request final : public operation {
   public:
    aio_request(aio_context& context, long address, const iocb& block)
        : context_(context.shared_from_this()), address_(address), block_(block) {}

    /// Checks the request and starts it. After an error, it has no event.
    long submit() {
        const auto number = as<int>(block_.aio_fildes);
        target_ = TRY(description_of(number));
        if (has(block_.aio_flags, IOCB_FLAG_RESFD)) {
            counter_ = TRY(description_of<event_counter>(as<int>(block_.aio_resfd), -EINVAL))
                           ->shared_from_this();
        }
        TRY(user<unsigned>{address_ + long{offsetof(iocb, aio_key)}}.write(0));
        TRY(choose_call(number));
        bind(number, target_->shared_from_this());
        enlist();
        place_ = context_->requests.insert(context_->requests.end(), this);
        start_now();
        // A transfer that is not direct has completed when io_submit returns.
        thread& submitter = this_thread();
        if (is_transfer_ && !is_direct_)
            submitter.held_until = std::max(submitter.held_until, busy_until());
        return 0;
    }

    [[nodiscard]] bool is_poll() const { return block_.aio_lio_opcode == IOCB_CMD_POLL; }
    [[nodiscard]] long address() const { return address_; }

   private:
    long choose_call(int number) {
        switch (block_.aio_lio_opcode) {
            case IOCB_CMD_PREAD:
                return choose_transfer(number, {});
            case IOCB_CMD_PREADV:
                return choose_transfer(number, {.is_vector = true});
            case IOCB_CMD_PWRITE:
                return choose_transfer(number, {.is_write = true});
            case IOCB_CMD_PWRITEV:
                return choose_transfer(number, {.is_write = true, .is_vector = true});
            case IOCB_CMD_FSYNC:
            case IOCB_CMD_FDSYNC: {
                const unsigned mode = target_->status().st_mode;
                if (has_range() || block_.aio_buf != 0 || !(S_ISREG(mode) || S_ISDIR(mode)))
                    return -EINVAL;
                set_call({block_.aio_lio_opcode == IOCB_CMD_FSYNC ? SYS_fsync : SYS_fdatasync,
                          {number}});
                return 0;
            }
            case IOCB_CMD_POLL:
                set_call({.number = processor::poll_call});
                return has_range() || block_.aio_buf > UINT16_MAX ? -EINVAL : 0;
            default:
                return -EINVAL;
        }
    }

    [[nodiscard]] bool has_range() const {
        return block_.aio_offset != 0 || block_.aio_nbytes != 0 || block_.aio_rw_flags != 0;
    }

    long choose_transfer(int number, transfer request) {
        request.address = as<long>(block_.aio_buf);
        request.count = block_.aio_nbytes;
        request.offset = block_.aio_offset;
        request.flags = block_.aio_rw_flags;
        if (has(request.flags, ~(RWF_HIPRI | RWF_DSYNC | RWF_SYNC | RWF_NOWAIT | RWF_APPEND)))
            return -EOPNOTSUPP;
        if (!(request.is_write ? target_->is_writable() : target_->is_readable())) return -EBADF;
        const io_buffer buffer =
            TRY(request.is_vector ? io_buffer::of_vector({request.address}, request.count)
                                  : io_buffer::of_user({request.address}, request.count));
        const struct stat status = target_->status();
        if (request.offset < 0 || S_ISDIR(status.st_mode)) return -EINVAL;
        if (request.is_vector) TRY(saved_.save(request.address, request.count * sizeof(iovec)));
        // ext4 waits for a direct write that extends its file; see ext4_dio_write_iter().
        const bool extends = has(target_->flags, O_APPEND) || has(request.flags, RWF_APPEND) ||
                             as<long>(buffer.remaining()) > status.st_size - request.offset;
        is_transfer_ = true;
        is_direct_ = has(target_->flags, O_DIRECT) && is_disk_file(*target_) &&
                     !(request.is_write && extends);
        set_transfer(number, *target_, request);
        return 0;
    }

    result<pace> prepare() override { return is_direct_ ? pace::direct : pace::at_once; }

    long attempt() override {
        return is_poll() ? await_events(*target_, as<unsigned>(block_.aio_buf))
                         : operation::attempt();
    }

    void on_end(long result) override {
        const std::shared_ptr<aio_context> context = std::move(context_);
        context->requests.erase(place_);
        context->post({block_.aio_data, as<std::uint64_t>(address_), result, 0});
        if (const std::shared_ptr<description> counter = std::move(counter_))
            static_cast<event_counter&>(*counter).increment();
    }

    std::shared_ptr<aio_context> context_;
    long address_;
    iocb block_;
    description* target_ = nullptr;  // the call holds it
    std::shared_ptr<description> counter_;
    std::list<aio_request*>::iterator place_;
    bool is_transfer_ = false;
    bool is_direct_ = false;
};

result<aio_context*> find_aio_context(long id) {
    const address_space& memory = *this_process().memory;
    const auto range = memory.find(id);
    if (range == memory.ranges().end() || range->first != id || !range->second.is_shared())
        return -EINVAL;
    const auto it = aio_contexts->contexts.find(range->second.source->object);
    if (it == aio_contexts->contexts.end() || it->second->owner != memory.identity())
        return -EINVAL;
    return it->second;
}

/// The context of a call that may block. It outlives an io_destroy by another thread.
result<aio_context*> held_aio_context(long id) {
    std::shared_ptr<void>& held = this_thread().call.scratch;
    if (!held) held = TRY(find_aio_context(id))->shared_from_this();
    return static_cast<aio_context*>(held.get());
}

long submit_aio_request(aio_context& context, user<long> entry) {
    const long address = TRY(entry.read());
    const iocb block = TRY(user<iocb>{address}.read());
    if (block.aio_reserved2 != 0 || as<long>(block.aio_nbytes) < 0) return -EINVAL;
    if (!context.has_room()) return -EAGAIN;
    return std::make_shared<aio_request>(context, address, block)->submit();
}

}  // namespace

long reserved_aio_events() { return aio_contexts->reserved_events; }

long set_up_aio(unsigned events, user<long> id) {
    constexpr unsigned events_limit = 0x1000'0000 / sizeof(io_event) / 2;
    if (TRY(id.read()) != 0 || events == 0 || events > events_limit) return -EINVAL;
    if (reserved_aio_events() + events > aio_events_max) return -EAGAIN;
    const auto context = std::make_shared<aio_context>(events);
    address_space& memory = *this_process().memory;
    const long address =
        TRY(memory.map({.bytes = context->bytes,
                        .flags = MAP_SHARED,
                        .source = context->memory.source("/[aio] (deleted)", context)}));
    const long outcome = id.write(address);
    if (outcome != 0) memory.unmap(address, context->bytes);
    return outcome;
}

long destroy_aio(long id) {
    aio_context& context = *TRY(held_aio_context(id));
    for (aio_request* const each : std::vector(context.requests.begin(), context.requests.end()))
        each->cancel();
    if (!context.requests.empty()) return wait_for(context.completions);
    if (!find_aio_context(id).ok()) return -EINVAL;  // another thread was first
    context.withdraw();
    context.completions.wake();
    return this_process().memory->unmap(id, context.bytes);
}

long submit_aio(long id, long count, user<long> requests) {
    if (count < 0) return -EINVAL;
    aio_context& context = *TRY(find_aio_context(id));
    // Requests that complete at once fill the ring too, which bounds the loop.
    for (long index = 0; index < count; ++index) {
        const long error = submit_aio_request(context, requests + as<std::size_t>(index));
        if (error != 0) return index != 0 ? index : error;
    }
    return count;
}

long cancel_aio(long id, user<iocb> request) {
    if (TRY(request.read()).aio_key != 0) return -EINVAL;
    // Linux can cancel only a poll. Its event then reports no bits.
    for (aio_request* const each : TRY(find_aio_context(id))->requests) {
        if (each->address() != request.address || !each->is_poll()) continue;
        each->end(0);
        return -EINPROGRESS;
    }
    return -EINVAL;
}

long collect_aio(long id, long count_min, long count_max, user<io_event> events,
                 user<timespec> timeout) {
    const long deadline =
        timeout.is_null() ? never : deadline_after(std::max(nanoseconds(TRY(timeout.read())), 0L));
    aio_context& context = *TRY(held_aio_context(id));
    if (count_min < 0 || count_min > count_max) return -EINVAL;
    long& total = this_thread().call.progress;
    const long count = context.take_events(events + as<std::size_t>(total), count_max - total);
    if (count < 0) return total > 0 ? total : count;
    total += count;
    if (total > 0 && total >= count_min) return total;
    if (!find_aio_context(id).ok()) return total > 0 ? total : -EINVAL;
    watch(context.completions);
    return wait_until(count_min == 0 ? 0 : deadline, total, interruption::always_fails);
}

}  // namespace partita::guest::async
