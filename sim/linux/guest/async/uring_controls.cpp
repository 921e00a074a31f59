// The operations of io_uring that are no system calls: timeouts, polls, cancellation, and changes
// of the ring itself.

#include <algorithm>
#include <array>

#include "../files/descriptor_table.hpp"
#include "uring_request.hpp"

namespace partita::guest::async {
namespace {

/// The first started request with that opcode and `user_data`, or null.
std::shared_ptr<uring_request> find_request(const uring& ring, unsigned opcode,
                                            std::uint64_t user_data) {
    for (const std::shared_ptr<uring_request>& each : ring.find(user_data)) {
        if (each->entry.opcode == opcode) return each;
    }
    return nullptr;
}

// ---- timeouts ----

/// IORING_OP_TIMEOUT and IORING_OP_LINK_TIMEOUT.
class timeout_request final : public uring_request {
   public:
    using uring_request::uring_request;

    /// Starts it again with another time. It no longer counts completions.
    void update(long time, bool is_absolute) {
        time_ = time;
        is_absolute_ = is_absolute;
        entry.off = 0;
        set_deadline();
        reset_attempts();
        retry();
    }

   private:
    long check() override {
        const unsigned flags = entry.timeout_flags;
        const bool is_linked = entry.opcode == IORING_OP_LINK_TIMEOUT;
        if (entry.len != 1 || entry.buf_index != 0 || entry.ioprio != 0 ||
            (is_linked && entry.off != 0) ||
            has(flags,
                ~(IORING_TIMEOUT_ABS | IORING_TIMEOUT_CLOCK_MASK | IORING_TIMEOUT_ETIME_SUCCESS)) ||
            (flags & IORING_TIMEOUT_CLOCK_MASK) == IORING_TIMEOUT_CLOCK_MASK)
            return -EINVAL;
        time_ = TRY(read_ring_time(entry.addr));
        is_absolute_ = has(flags, IORING_TIMEOUT_ABS);
        return 0;
    }

    result<pace> begin() override {
        set_deadline();
        last_completion_ = counted_completions() + as<std::uint32_t>(entry.off);
        return pace::at_once;
    }

    long attempt() override {
        if (entry.off != 0) {
            if (counted_completions() >= last_completion_) return 0;
            watch(ring().waiters, POLLIN);
        }
        const bool is_date = is_absolute_ && has(entry.timeout_flags, IORING_TIMEOUT_REALTIME);
        const long outcome =
            is_date ? wait_until_date(deadline_, -ETIME) : wait_until(deadline_, -ETIME);
        const std::shared_ptr<uring_request> target = guarded_.lock();
        if (outcome == blocked || !target) return outcome;
        return target->cancel() ? -ETIME : -EALREADY;
    }

    [[nodiscard]] bool is_failure(long result) const override {
        return entry.opcode == IORING_OP_TIMEOUT && result < 0 &&
               !(result == -ETIME && has(entry.timeout_flags, IORING_TIMEOUT_ETIME_SUCCESS));
    }

    /// A timer of Linux expires in an interrupt, so not within the call that has set it.
    void set_deadline() {
        deadline_ = is_absolute_ ? time_ : deadline_after(std::max(time_, microsecond));
    }
    [[nodiscard]] std::uint64_t counted_completions() const {
        return ring().completions - ring().timeouts;
    }

    long time_ = 0;
    bool is_absolute_ = false;
    long deadline_ = never;
    std::uint64_t last_completion_ = 0;
};

/// IORING_OP_TIMEOUT_REMOVE, which can also update.
class timeout_change final : public uring_request {
   public:
    using uring_request::uring_request;

   private:
    [[nodiscard]] bool updates() const {
        return has(entry.timeout_flags, IORING_TIMEOUT_UPDATE_MASK);
    }

    long check() override {
        const unsigned known_flags =
            updates() ? IORING_TIMEOUT_UPDATE_MASK | IORING_TIMEOUT_ABS : 0;
        if (entry.len != 0 || entry.buf_index != 0 || has(entry.flags, IOSQE_FIXED_FILE) ||
            has(entry.timeout_flags, ~known_flags))
            return -EINVAL;
        if (updates()) time_ = TRY(read_ring_time(entry.addr2));
        return 0;
    }

    long attempt() override {
        const bool is_linked = has(entry.timeout_flags, IORING_LINK_TIMEOUT_UPDATE);
        const auto target = find_request(
            ring(), is_linked ? IORING_OP_LINK_TIMEOUT : IORING_OP_TIMEOUT, entry.addr);
        if (!target) return -ENOENT;
        if (!updates()) return target->cancel() ? 0 : -EALREADY;
        static_cast<timeout_request&>(*target).update(time_,
                                                      has(entry.timeout_flags, IORING_TIMEOUT_ABS));
        return 0;
    }

    long time_ = 0;
};

// ---- polls ----

class poll_request final : public uring_request {
   public:
    using uring_request::uring_request;

    void set_events(unsigned events) {
        entry.poll32_events = events;
        retry();
    }

   private:
    long check() override {
        set_call({.number = processor::poll_call});
        return entry.addr != 0 || entry.off != 0 || entry.buf_index != 0 ||
                       has(entry.len, ~IORING_POLL_ADD_MULTI)
                   ? -EINVAL
                   : 0;
    }

    result<pace> begin() override {
        TRY(hold_own_file());
        return pace::at_once;
    }

    long attempt() override {
        const unsigned wanted = entry.poll32_events | POLLRDHUP;
        const long ready = await_events(*file_, wanted);
        // A regular file has no changes to wait for.
        const bool repeats =
            has(entry.len, IORING_POLL_ADD_MULTI) && file_->kind != description::category::file;
        if (ready == blocked || !repeats || !post_more(ready)) return ready;
        // As on Linux, a poll that its own completions wake repeats only once.
        if (file_ == &ring() || file_ == ring().counter.get()) entry.len = 0;
        watch(file_->waiters, wanted | POLLERR | POLLHUP);
        return wait_until(never, 0);
    }
};

/// IORING_OP_POLL_REMOVE, which can also update.
class poll_change final : public uring_request {
   public:
    using uring_request::uring_request;

   private:
    long check() override {
        constexpr unsigned updates = IORING_POLL_UPDATE_EVENTS | IORING_POLL_UPDATE_USER_DATA;
        const bool is_malformed =
            entry.buf_index != 0 || has(entry.len, ~(updates | IORING_POLL_ADD_MULTI)) ||
            entry.len == IORING_POLL_ADD_MULTI ||
            (entry.off != 0 && !has(entry.len, IORING_POLL_UPDATE_USER_DATA)) ||
            (entry.poll32_events != 0 && !has(entry.len, IORING_POLL_UPDATE_EVENTS));
        return is_malformed ? -EINVAL : 0;
    }

    long attempt() override {
        const auto target = find_request(ring(), IORING_OP_POLL_ADD, entry.addr);
        if (!target) return -ENOENT;
        if (entry.len == 0) return target->cancel() ? 0 : -EALREADY;
        if (has(entry.len, IORING_POLL_UPDATE_USER_DATA)) ring().set_user_data(*target, entry.off);
        if (has(entry.len, IORING_POLL_UPDATE_EVENTS))
            static_cast<poll_request&>(*target).set_events(entry.poll32_events);
        return 0;
    }
};

// ---- the others ----

class cancel_request final : public uring_request {
   public:
    using uring_request::uring_request;

   private:
    long check() override {
        constexpr unsigned known_flags = IORING_ASYNC_CANCEL_ALL | IORING_ASYNC_CANCEL_FD |
                                         IORING_ASYNC_CANCEL_ANY | IORING_ASYNC_CANCEL_FD_FIXED;
        const unsigned flags = entry.cancel_flags;
        return entry.off != 0 || entry.len != 0 || has(flags, ~known_flags) ||
                       (has(flags, IORING_ASYNC_CANCEL_FD) && has(flags, IORING_ASYNC_CANCEL_ANY))
                   ? -EINVAL
                   : 0;
    }

    long attempt() override {
        const unsigned flags = entry.cancel_flags;
        const description* wanted_file = nullptr;
        if (has(flags, IORING_ASYNC_CANCEL_FD)) {
            const bool is_registered =
                has(flags, IORING_ASYNC_CANCEL_FD_FIXED) || has(entry.flags, IOSQE_FIXED_FILE);
            wanted_file = TRY(description_of(as<int>(TRY(hold_file(entry.fd, is_registered)))));
        }
        auto targets = has(flags, IORING_ASYNC_CANCEL_FD | IORING_ASYNC_CANCEL_ANY)
                           ? ring().requests()
                           : ring().find(entry.addr);
        std::erase_if(targets, [&](const auto& it) {
            return it.get() == this || !it->has_started() ||
                   it->entry.opcode == IORING_OP_LINK_TIMEOUT ||
                   (wanted_file != nullptr && it->file() != wanted_file);
        });
        if (has(flags, IORING_ASYNC_CANCEL_ALL | IORING_ASYNC_CANCEL_ANY))
            return std::ranges::count_if(targets, &operation::cancel);
        if (targets.empty()) return -ENOENT;
        return targets.front()->cancel() ? 0 : -EALREADY;
    }
};

/// Changes a ring, and never waits.
class ring_change final : public uring_request {
   public:
    using uring_request::uring_request;

   private:
    long check() override {
        constexpr long buffer_ids = 1 << 16;
        if (entry.rw_flags != 0) return -EINVAL;
        switch (entry.opcode) {
            case IORING_OP_FILES_UPDATE:
                return entry.len == 0 || has(entry.flags, IOSQE_FIXED_FILE) ? -EINVAL : 0;
            case IORING_OP_PROVIDE_BUFFERS:
                if (entry.fd <= 0 || entry.fd > buffer_ids || entry.off >= buffer_ids)
                    return -E2BIG;
                if (entry.len == 0 || as<long>(entry.off) + entry.fd > buffer_ids) return -EINVAL;
                return io_buffer::of_user({as<long>(entry.addr)}, entry.len).error();
            case IORING_OP_REMOVE_BUFFERS:
                return entry.fd <= 0 || entry.fd > buffer_ids ? -EINVAL : 0;
            case IORING_OP_MSG_RING:
                return entry.addr != IORING_MSG_DATA || entry.file_index != 0 ? -EINVAL : 0;
            default:
                return 0;
        }
    }

    long attempt() override {
        switch (entry.opcode) {
            case IORING_OP_FILES_UPDATE:
                return ring().files.update(as<unsigned>(entry.off), {as<long>(entry.addr)},
                                           entry.len);
            case IORING_OP_PROVIDE_BUFFERS:
                return ring().provided.provide(
                    entry.buf_group, {entry.addr, entry.len, as<std::uint16_t>(entry.off), 0},
                    as<unsigned>(entry.fd));
            case IORING_OP_REMOVE_BUFFERS:
                return ring().provided.remove(entry.buf_group, as<unsigned>(entry.fd));
            case IORING_OP_MSG_RING: {
                uring* const target =
                    TRY(description_of<uring>(as<int>(TRY(hold_own_file())), -EBADFD));
                target->post({entry.off, as<int>(entry.len), 0});
                return 0;
            }
            default:
                return 0;
        }
    }
};

template <typename Request>
std::shared_ptr<uring_request> make_control(const submission& source) {
    return std::make_shared<Request>(source);
}

struct control_row {
    std::uint8_t opcode = 0;
    std::shared_ptr<uring_request> (*make)(const submission&) = nullptr;
};

constexpr auto control_rows = std::to_array<control_row>({
    {IORING_OP_TIMEOUT, make_control<timeout_request>},
    {IORING_OP_LINK_TIMEOUT, make_control<timeout_request>},
    {IORING_OP_TIMEOUT_REMOVE, make_control<timeout_change>},
    {IORING_OP_POLL_ADD, make_control<poll_request>},
    {IORING_OP_POLL_REMOVE, make_control<poll_change>},
    {IORING_OP_ASYNC_CANCEL, make_control<cancel_request>},
    {IORING_OP_NOP, make_control<ring_change>},
    {IORING_OP_FILES_UPDATE, make_control<ring_change>},
    {IORING_OP_PROVIDE_BUFFERS, make_control<ring_change>},
    {IORING_OP_REMOVE_BUFFERS, make_control<ring_change>},
    {IORING_OP_MSG_RING, make_control<ring_change>},
});

}  // namespace

long read_ring_time(std::uint64_t address) {
    const timespec time = TRY(user<timespec>{as<long>(address)}.read());
    if (time.tv_sec < 0 || time.tv_nsec < 0) return -EINVAL;
    const long whole = nanoseconds(timespec{time.tv_sec, time.tv_nsec % second});
    const long carry = nanoseconds(timespec{time.tv_nsec / second, 0});
    return whole == never || carry == never ? never : whole + carry;
}

bool is_control_operation(unsigned opcode) {
    return std::ranges::count(control_rows, opcode, &control_row::opcode) != 0;
}

std::shared_ptr<uring_request> make_control_request(const submission& source) {
    const auto* const row =
        std::ranges::find(control_rows, source.entry.opcode, &control_row::opcode);
    return row == control_rows.end() ? nullptr : row->make(source);
}

}  // namespace partita::guest::async
