// The operations of io_uring that are system calls.

#include <limits.h>
#include <sys/epoll.h>

#include <algorithm>
#include <array>

#include "../files/descriptor_table.hpp"
#include "../files/file_tree.hpp"
#include "../net/socket.hpp"
#include "uring_request.hpp"

namespace partita::guest::async {
namespace {

/// Makes a call on the description wait without a limit, as a request of a ring does regardless of
/// O_NONBLOCK and the timeouts of a socket.
class unlimited_wait {
   public:
    explicit unlimited_wait(description& target)
        : target_(target),
          nonblocking_(target.flags & O_NONBLOCK),
          receive_timeout_(std::exchange(target.receive_timeout, never)),
          send_timeout_(std::exchange(target.send_timeout, never)) {
        target.flags &= ~O_NONBLOCK;
    }
    unlimited_wait(const unlimited_wait&) = delete;
    unlimited_wait& operator=(const unlimited_wait&) = delete;
    ~unlimited_wait() {
        target_.flags |= nonblocking_;
        target_.receive_timeout = receive_timeout_;
        target_.send_timeout = send_timeout_;
    }

   private:
    description& target_;
    int nonblocking_;
    long receive_timeout_;
    long send_timeout_;
};

// ---- transfers ----

/// A read, a write, a send or a receive.
class transfer_request : public uring_request {
   public:
    using uring_request::uring_request;

   protected:
    /// Sets the call for these bytes, or for this list of iovec.
    virtual void aim(long address, std::size_t count) = 0;
    [[nodiscard]] bool selects_buffer() const { return has(entry.flags, IOSQE_BUFFER_SELECT); }

    /// Saves the list and counts its bytes.
    long save_vector(long address, std::size_t count) {
        if (selects_buffer() && count != 1) return -EINVAL;
        wanted_bytes_ = TRY(io_buffer::of_vector({address}, count)).remaining();
        vector_address_ = address;
        return saved_.save(address, count * sizeof(iovec));
    }

    /// For a request without a list, which takes a whole selected buffer. Returns its address.
    long use_own_vector() {
        wanted_bytes_ = 0;
        vector_address_ = own_vector_address;
        return vector_address_;
    }

    long attempt() override {
        // Each round posts a completion, so the queue bounds the loop.
        for (;; reset_attempts()) {
            const long count = attempt_once();
            if (!is_multishot_ || count <= 0 || !post_more(count)) return count;
        }
    }

    [[nodiscard]] bool is_failure(long result) const override {
        return result < 0 || (fails_if_short_ && as<std::size_t>(result) < wanted_bytes_);
    }

    int number_ = -1;
    std::size_t wanted_bytes_ = entry.len;
    bool waits_for_all_ = false;
    bool fails_if_short_ = false;
    bool is_multishot_ = false;

   private:
    long attempt_once() {
        io_uring_buf buffer{};
        if (selects_buffer()) buffer = TRY(select_buffer());
        const unlimited_wait waits(*file_);
        long count = operation::attempt();
        if (count == blocked && call().progress > 0 && !waits_for_all_) count = call().progress;
        if (count > 0 && selects_buffer()) {
            ring().provided.consume(entry.buf_group);
            completion_flags_ = IORING_CQE_F_BUFFER | unsigned{buffer.bid}
                                                          << IORING_CQE_BUFFER_SHIFT;
        }
        return count;
    }

    result<io_uring_buf> select_buffer() {
        const io_uring_buf buffer = TRY(ring().provided.next(entry.buf_group));
        const iovec part{
            as<void*>(buffer.addr),
            wanted_bytes_ == 0 ? buffer.len : std::min<std::size_t>(wanted_bytes_, buffer.len)};
        if (vector_address_ != 0) {
            saved_.put(vector_address_, {as<const char*>(&part), sizeof part});
        } else {
            aim(as<long>(part.iov_base), part.iov_len);
        }
        return buffer;
    }

    long vector_address_ = 0;
};

class file_transfer final : public transfer_request {
   public:
    using transfer_request::transfer_request;

   private:
    [[nodiscard]] bool is_write() const {
        return entry.opcode == IORING_OP_WRITE || entry.opcode == IORING_OP_WRITEV ||
               entry.opcode == IORING_OP_WRITE_FIXED;
    }
    [[nodiscard]] bool is_vector() const {
        return entry.opcode == IORING_OP_READV || entry.opcode == IORING_OP_WRITEV;
    }

    long check() override {
        // The class of a priority is in its upper bits; see ioprio_set(2).
        constexpr unsigned priority_end = 4 << 13;
        if (entry.ioprio >= priority_end) return -EINVAL;
        fails_if_short_ = true;
        return is_vector() ? save_vector(as<long>(entry.addr), entry.len) : 0;
    }

    void aim(long address, std::size_t count) override {
        set_transfer(number_, *file_,
                     {.is_write = is_write(),
                      .is_vector = is_vector(),
                      .address = address,
                      .count = count,
                      .offset = as<long>(entry.off),
                      .flags = as<int>(entry.rw_flags)});
    }

    result<pace> begin() override {
        number_ = as<int>(TRY(hold_own_file()));
        if (entry.opcode == IORING_OP_READ_FIXED || entry.opcode == IORING_OP_WRITE_FIXED)
            TRY(ring().buffers.check(entry.buf_index, {as<void*>(entry.addr), entry.len}));
        const bool is_direct = has(file_->flags, O_DIRECT);
        if (has(ring().setup_flags, IORING_SETUP_IOPOLL) && !is_direct) return -EOPNOTSUPP;
        const bool is_on_disk = is_disk_file(*file_);
        // Transfers at the description's position get their ranges in the order of submission.
        if (is_on_disk && is_direct && is_write() && as<long>(entry.off) == -1) {
            long& position = *position_of(*file_);
            entry.off = as<std::uint64_t>(position);
            position += as<long>(wanted_bytes_);
        }
        aim(as<long>(entry.addr), entry.len);
        if (!is_on_disk || (as<long>(entry.off) == -1 && !is_write())) return pace::at_once;
        if (has(entry.rw_flags, RWF_NOWAIT) && !is_direct) {
            if (is_write()) return -EAGAIN;  // ext4 may have to wait for any buffered write
            return pace::at_once;
        }
        if (is_direct && !selects_buffer()) return pace::direct;
        if (is_write()) {
            auto& lines = ring().write_lines;
            std::erase_if(lines, [](const auto& it) { return it.second.expired(); });
            join(lines[file_->status().st_ino]);
        }
        return pace::queued;
    }
};

class socket_transfer final : public transfer_request {
   public:
    using transfer_request::transfer_request;

   private:
    [[nodiscard]] bool has_header() const {
        return entry.opcode == IORING_OP_SENDMSG || entry.opcode == IORING_OP_RECVMSG;
    }
    [[nodiscard]] bool is_send() const {
        return entry.opcode == IORING_OP_SEND || entry.opcode == IORING_OP_SENDMSG;
    }

    long check() override {
        const unsigned multishot = entry.opcode == IORING_OP_RECV ? IORING_RECV_MULTISHOT : 0;
        if (has(entry.ioprio, ~(IORING_RECVSEND_POLL_FIRST | multishot)) || entry.addr2 != 0 ||
            entry.file_index != 0)
            return -EINVAL;
        is_multishot_ = has(entry.ioprio, multishot);
        fails_if_short_ = has(entry.msg_flags, MSG_WAITALL);
        // A selected buffer is not reserved while the request waits.
        waits_for_all_ = fails_if_short_ && !selects_buffer();
        if (is_multishot_ && (!selects_buffer() || fails_if_short_)) return -EINVAL;
        return has_header() ? save_header() : 0;
    }

    long save_header() {
        const auto address = as<long>(entry.addr);
        msghdr header = TRY(user<msghdr>{address}.read());
        if (header.msg_iovlen > UIO_MAXIOV) return -EMSGSIZE;
        if (selects_buffer() && header.msg_iovlen == 0 && !is_send()) {
            header.msg_iov = as<iovec*>(use_own_vector());
            header.msg_iovlen = 1;
            saved_.put(address, {as<const char*>(&header), sizeof header});
            return 0;
        }
        TRY(save_vector(as<long>(header.msg_iov), header.msg_iovlen));
        if (is_send() && header.msg_name != nullptr) {
            TRY(saved_.save(as<long>(header.msg_name),
                            std::min<std::size_t>(header.msg_namelen, socket_address::bytes_max)));
        }
        return saved_.save(address, sizeof header);
    }

    void aim(long address, std::size_t count) override {
        const long flags = entry.msg_flags | (is_send() ? unsigned{MSG_NOSIGNAL} : 0U);
        if (has_header()) {
            set_call({is_send() ? SYS_sendmsg : SYS_recvmsg, {number_, address, flags}});
        } else {
            set_call({is_send() ? SYS_sendto : SYS_recvfrom,
                      {number_, address, as<long>(count), flags}});
        }
    }

    result<pace> begin() override {
        number_ = as<int>(TRY(hold_own_file()));
        aim(as<long>(entry.addr), entry.len);
        return pace::at_once;
    }
};

// ---- the other calls ----

/// The fields of an entry that can be arguments.
enum class field : std::uint8_t {
    zero,
    file,      ///< `fd`, which may be a registered file
    number,    ///< `fd` as it is
    address,   ///< `addr`
    path,      ///< the same, for a string
    offset,    ///< `off`, which is also `addr2`
    new_path,  ///< the same, for a string
    length,    ///< `len`
    flags,     ///< `rw_flags` and its aliases
};

struct call_row {
    std::uint8_t opcode = 0;
    long number = 0;
    std::array<field, 5> arguments{};
    /// Linux leaves these to a kernel thread. A sync starts at once instead, so that it overtakes
    /// the writes that have not completed.
    pace timing = pace::at_once;
};

constexpr auto call_rows = [] {
    using enum field;
    return std::to_array<call_row>({
        {IORING_OP_FSYNC, SYS_fsync, {file}},
        {IORING_OP_SYNC_FILE_RANGE, SYS_sync_file_range, {file, offset, length, flags}},
        {IORING_OP_FALLOCATE, SYS_fallocate, {file, length, offset, address}, pace::queued},
        {IORING_OP_FADVISE, SYS_fadvise64, {file, offset, length, flags}},
        {IORING_OP_MADVISE, SYS_madvise, {address, length, flags}, pace::queued},
        {IORING_OP_OPENAT, SYS_openat, {number, path, flags, length}, pace::queued},
        {IORING_OP_CLOSE, SYS_close, {number}},
        {IORING_OP_STATX, SYS_statx, {number, path, flags, length, offset}, pace::queued},
        {IORING_OP_RENAMEAT, SYS_renameat2, {number, path, length, new_path, flags}, pace::queued},
        {IORING_OP_UNLINKAT, SYS_unlinkat, {number, path, flags}, pace::queued},
        {IORING_OP_MKDIRAT, SYS_mkdirat, {number, path, length}, pace::queued},
        {IORING_OP_SYMLINKAT, SYS_symlinkat, {path, number, new_path}, pace::queued},
        {IORING_OP_LINKAT, SYS_linkat, {number, path, length, new_path, flags}, pace::queued},
        {IORING_OP_SOCKET, SYS_socket, {number, offset, length}},
        {IORING_OP_ACCEPT, SYS_accept4, {file, address, offset, flags}},
        {IORING_OP_CONNECT, SYS_connect, {file, address, offset}},
        {IORING_OP_SHUTDOWN, SYS_shutdown, {file, length}},
        {IORING_OP_EPOLL_CTL, SYS_epoll_ctl, {number, length, offset, address}},
    });
}();

const call_row* find_call_row(unsigned opcode) {
    const auto* const row = std::ranges::find(call_rows, opcode, &call_row::opcode);
    return row == call_rows.end() ? nullptr : row;
}

class plain_request final : public uring_request {
   public:
    plain_request(const submission& source, const call_row& row)
        : uring_request(source), row_(row) {}

   private:
    [[nodiscard]] bool has_field(field wanted) const {
        return std::ranges::count(row_.arguments, wanted) != 0;
    }
    [[nodiscard]] bool opens_file() const {
        return entry.opcode == IORING_OP_OPENAT || entry.opcode == IORING_OP_ACCEPT ||
               entry.opcode == IORING_OP_SOCKET;
    }

    [[nodiscard]] long value_in(field source) const {
        switch (source) {
            case field::file:
            case field::number:
                return entry.fd;
            case field::address:
            case field::path:
                return as<long>(entry.addr);
            case field::offset:
            case field::new_path:
                return as<long>(entry.off);
            case field::length:
                return entry.len;
            case field::flags:
                return entry.rw_flags;
            case field::zero:
                break;
        }
        return 0;
    }

    long check() override {
        const unsigned options = entry.opcode == IORING_OP_ACCEPT ? IORING_ACCEPT_MULTISHOT : 0;
        const bool has_slot = opens_file() || entry.opcode == IORING_OP_CLOSE;
        if (has(entry.ioprio, ~options) || entry.buf_index != 0 ||
            (entry.file_index != 0 && !has_slot))
            return -EINVAL;
        if (has(entry.flags, IOSQE_FIXED_FILE) && !has_field(field::file)) return -EBADF;
        if (has_field(field::path)) TRY(saved_.save_string(value_in(field::path), PATH_MAX));
        if (has_field(field::new_path))
            TRY(saved_.save_string(value_in(field::new_path), PATH_MAX));
        call_request plain{.number = row_.number};
        std::ranges::transform(row_.arguments, plain.arguments.begin(),
                               [&](field it) { return value_in(it); });
        set_call(plain);
        return check_own_fields();
    }

    long check_own_fields() {
        const bool is_direct = entry.file_index != 0;
        switch (entry.opcode) {
            case IORING_OP_FSYNC:
                if (has(entry.fsync_flags, IORING_FSYNC_DATASYNC)) call().number = SYS_fdatasync;
                return entry.addr != 0 || has(entry.fsync_flags, ~IORING_FSYNC_DATASYNC) ? -EINVAL
                                                                                         : 0;
            case IORING_OP_ACCEPT:
                if (entry.ioprio != 0 && is_direct && entry.file_index != IORING_FILE_INDEX_ALLOC)
                    return -EINVAL;
                [[fallthrough]];
            case IORING_OP_OPENAT:
                return is_direct && has(entry.open_flags, O_CLOEXEC) ? -EINVAL : 0;
            case IORING_OP_SOCKET:
                return is_direct && has(entry.off, SOCK_CLOEXEC) ? -EINVAL : 0;
            case IORING_OP_CLOSE:
                return is_direct && entry.fd != 0 ? -EINVAL : 0;
            case IORING_OP_CONNECT:
                if (entry.off > socket_address::bytes_max) return -EINVAL;
                return saved_.save(as<long>(entry.addr), entry.off);
            case IORING_OP_EPOLL_CTL:
                if (entry.len == EPOLL_CTL_DEL) return 0;
                return saved_.save(as<long>(entry.addr), sizeof(epoll_event));
            default:
                return 0;
        }
    }

    result<pace> begin() override {
        if (has_field(field::file)) call().arguments[0] = TRY(hold_own_file());
        return row_.timing;
    }

    long attempt() override {
        has_called_ = true;
        if (entry.opcode == IORING_OP_CLOSE) return close_file();
        if (entry.opcode == IORING_OP_FSYNC && (entry.off != 0 || entry.len != 0))
            return sync_range();
        // Each round posts a completion, so the queue bounds the loop.
        for (;; reset_attempts()) {
            const long outcome = attempt_once();
            if (entry.ioprio == 0 || outcome < 0 || !post_more(outcome)) return outcome;
        }
    }

    long attempt_once() {
        std::optional<unlimited_wait> waits;
        if (file_ != nullptr) waits.emplace(*file_);
        const long outcome = TRY(operation::attempt());
        if (entry.file_index == 0) return outcome;
        descriptor_table& table = *this_process().descriptors;
        std::shared_ptr<description> opened = table.find(as<int>(outcome))->target;
        table.close(as<int>(outcome));
        return ring().files.install(entry.file_index, std::move(opened));
    }

    /// No plain call syncs a range of a descriptor. Linux includes the byte after its end.
    long sync_range() {
        if (entry.off >= as<std::uint64_t>(never) - entry.len) return -EINVAL;
        const auto start = as<long>(entry.off);
        return sync_file(*file_, call().number == SYS_fdatasync, start, start + entry.len + 1);
    }

    long close_file() {
        if (entry.file_index != 0) return ring().files.close(entry.file_index - 1);
        const descriptor_table::entry* const slot = this_process().descriptors->find(entry.fd);
        if (slot != nullptr && slot->target->kind == description::category::ring) return -EBADF;
        return operation::attempt();
    }

    /// Linux continues a chain after most calls on files and names, even if they fail.
    [[nodiscard]] bool is_failure(long result) const override {
        constexpr std::array harmless{
            IORING_OP_FSYNC,     IORING_OP_SYNC_FILE_RANGE, IORING_OP_FALLOCATE, IORING_OP_MADVISE,
            IORING_OP_STATX,     IORING_OP_RENAMEAT,        IORING_OP_UNLINKAT,  IORING_OP_MKDIRAT,
            IORING_OP_SYMLINKAT, IORING_OP_LINKAT,          IORING_OP_SHUTDOWN};
        const bool has_file = has_called_ && result != -ENOTSOCK;
        return result < 0 && !(has_file && std::ranges::count(harmless, entry.opcode) != 0);
    }

    const call_row& row_;
    bool has_called_ = false;
};

/// IORING_OP_SPLICE and IORING_OP_TEE, which have two files.
class splice_request final : public uring_request {
   public:
    using uring_request::uring_request;

   private:
    long check() override {
        constexpr unsigned known_flags = SPLICE_F_MOVE | SPLICE_F_NONBLOCK | SPLICE_F_MORE |
                                         SPLICE_F_GIFT | SPLICE_F_FD_IN_FIXED;
        const bool has_offsets = entry.off != 0 || entry.splice_off_in != 0;
        return has(entry.splice_flags, ~known_flags) ||
                       (entry.opcode == IORING_OP_TEE && has_offsets)
                   ? -EINVAL
                   : 0;
    }

    result<pace> begin() override {
        const long sink = TRY(hold_own_file());
        const long source =
            TRY(hold_file(entry.splice_fd_in, has(entry.splice_flags, SPLICE_F_FD_IN_FIXED)));
        const long flags = entry.splice_flags & ~SPLICE_F_FD_IN_FIXED;
        if (entry.opcode == IORING_OP_TEE) {
            set_call({SYS_tee, {source, sink, entry.len, flags}});
        } else {
            set_call({SYS_splice, {source, 0, sink, 0, entry.len, flags}});
        }
        return pace::queued;
    }

    long attempt() override {
        if (entry.len == 0) return 0;
        if (entry.opcode == IORING_OP_TEE) return operation::attempt();
        // The plain call would write its offsets back, so the positions stand in for them.
        long* const source = TRY(position_for(as<int>(call().arguments[0]), entry.splice_off_in));
        long* const sink = TRY(position_for(as<int>(call().arguments[2]), entry.off));
        if (source != nullptr && source == sink) return -EINVAL;
        const long source_position =
            source != nullptr ? std::exchange(*source, as<long>(entry.splice_off_in)) : 0;
        const long sink_position = sink != nullptr ? std::exchange(*sink, as<long>(entry.off)) : 0;
        const long count = operation::attempt();
        if (source != nullptr) *source = source_position;
        if (sink != nullptr) *sink = sink_position;
        return count;
    }

    /// Null for the offset -1.
    static result<long*> position_for(int number, std::uint64_t offset) {
        if (as<long>(offset) == -1) return static_cast<long*>(nullptr);
        long* const position = position_of(*TRY(description_of(number)));
        if (position == nullptr) return -ESPIPE;
        return position;
    }

    [[nodiscard]] bool is_failure(long result) const override { return result != entry.len; }
};

enum class call_class { none, file_transfer, socket_transfer, splice, plain };

call_class class_of_call(unsigned opcode) {
    switch (opcode) {
        case IORING_OP_READ:
        case IORING_OP_READV:
        case IORING_OP_READ_FIXED:
        case IORING_OP_WRITE:
        case IORING_OP_WRITEV:
        case IORING_OP_WRITE_FIXED:
            return call_class::file_transfer;
        case IORING_OP_SEND:
        case IORING_OP_SENDMSG:
        case IORING_OP_RECV:
        case IORING_OP_RECVMSG:
            return call_class::socket_transfer;
        case IORING_OP_SPLICE:
        case IORING_OP_TEE:
            return call_class::splice;
        default:
            return find_call_row(opcode) != nullptr ? call_class::plain : call_class::none;
    }
}

}  // namespace

bool is_call_operation(unsigned opcode) { return class_of_call(opcode) != call_class::none; }

std::shared_ptr<uring_request> make_call_request(const submission& source) {
    switch (class_of_call(source.entry.opcode)) {
        case call_class::file_transfer:
            return std::make_shared<file_transfer>(source);
        case call_class::socket_transfer:
            return std::make_shared<socket_transfer>(source);
        case call_class::splice:
            return std::make_shared<splice_request>(source);
        case call_class::plain:
            return std::make_shared<plain_request>(source, *find_call_row(source.entry.opcode));
        case call_class::none:
            break;
    }
    return nullptr;
}

}  // namespace partita::guest::async
