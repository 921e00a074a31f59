// read and write in all their forms, and the calls that copy between two descriptors.

#include "../files/descriptor_table.hpp"
#include "../files/file_tree.hpp"
#include "../files/pipe.hpp"
#include "../memory/sanitizers.hpp"
#include "dispatch.hpp"

namespace partita::guest {
namespace {

/// The offset of preadv2 and pwritev2 that selects the description's own position.
constexpr long own_position = -1;
constexpr std::size_t copied_bytes_max = 256 << 10;  ///< at a time

result<description*> source_of(int number) {
    description* const source = TRY(description_of(number));
    if (!source->is_readable()) return -EBADF;
    return source;
}

result<description*> sink_of(int number) {
    description* const sink = TRY(description_of(number));
    if (!sink->is_writable()) return -EBADF;
    return sink;
}

bool is_file(const description& target) { return target.kind == description::category::file; }

long read_into(int number, result<io_buffer> memory, long offset = own_position, int flags = 0) {
    description& source = *TRY(description_of(number));
    if (offset != own_position && !is_file(source)) return -ESPIPE;
    if (!source.is_readable()) return -EBADF;
    io_buffer buffer = TRY(std::move(memory));
    const long count =
        offset == own_position ? source.read(buffer) : read_at(source, buffer, offset);
    return traced(buffer, or_wait(source, count, POLLIN, has(flags, RWF_NOWAIT)));
}

long write_from(int number, result<io_buffer> memory, long offset = own_position, int flags = 0) {
    description& sink = *TRY(description_of(number));
    if (offset != own_position && !is_file(sink)) return -ESPIPE;
    if (!sink.is_writable()) return -EBADF;
    io_buffer buffer = TRY(std::move(memory));
    if (!is_file(sink)) {
        return traced(buffer, transfer_all(sink, buffer, POLLOUT, has(flags, RWF_NOWAIT),
                                           [&](io_buffer& rest) { return sink.write(rest); }));
    }
    const int usual_flags = sink.flags;
    if (has(flags, RWF_APPEND)) sink.flags |= O_APPEND;
    if (has(flags, RWF_DSYNC)) sink.flags |= O_DSYNC;
    if (has(flags, RWF_SYNC)) sink.flags |= O_SYNC;
    const long count = offset == own_position ? sink.write(buffer) : write_at(sink, buffer, offset);
    sink.flags = usual_flags;
    return traced(buffer, count);
}

long check_vector_options(long offset, int flags) {
    if (offset < own_position) return -EINVAL;
    return has(flags, ~(RWF_HIPRI | RWF_DSYNC | RWF_SYNC | RWF_NOWAIT | RWF_APPEND)) ? -EOPNOTSUPP
                                                                                     : 0;
}

// ---- copies ----

/// One side of a copy: a description, and for a file the offset that the program has passed.
class copy_side {
   public:
    static result<copy_side> of_descriptor(description& target, user<long> offset) {
        copy_side side(target, offset);
        if (!is_file(target)) return offset.is_null() ? result<copy_side>(side) : -ESPIPE;
        side.position_ = offset.is_null() ? *position_of(target) : TRY(offset.read());
        if (side.position_ < 0) return -EINVAL;
        return side;
    }

    /// Returns the next bytes. Those of a file or a pipe stay until consume().
    result<std::string> look(std::size_t size) {
        std::string bytes(std::min(size, copied_bytes_max), '\0');
        if (pipe_end* const pipe = as_kind<pipe_end>(*target_);
            pipe && !pipe->buffer()->bytes.empty()) {
            pipe->buffer()->note_reading();
            return std::string(pipe->buffer()->bytes.view().substr(0, bytes.size()));
        }
        io_buffer buffer = io_buffer::of_kernel(bytes);
        bytes.resize(as<std::size_t>(
            TRY(is_file(*target_) ? read_at(*target_, buffer, position_) : target_->read(buffer))));
        return bytes;
    }
    long consume(long count) {
        if (pipe_end* const pipe = as_kind<pipe_end>(*target_)) {
            pipe->buffer()->bytes.drop(as<std::size_t>(count));
            pipe->notify_ends(writable);
        }
        return move_by(count);
    }
    long write(std::string& bytes) {
        io_buffer buffer = io_buffer::of_kernel(bytes);
        const long count =
            TRY(is_file(*target_) ? write_at(*target_, buffer, position_) : target_->write(buffer));
        TRY(move_by(count));
        return count;
    }
    [[nodiscard]] description& target() const { return *target_; }
    [[nodiscard]] long position() const { return position_; }

   private:
    copy_side(description& target, user<long> offset) : target_(&target), offset_(offset) {}
    long move_by(long count) {
        if (!is_file(*target_)) return 0;
        position_ += count;
        if (!offset_.is_null()) return offset_.write(position_);
        *position_of(*target_) = position_;
        return 0;
    }

    description* target_;
    user<long> offset_;
    long position_ = 0;
};

/// The bytes that RLIMIT_FSIZE allows from this position of a file.
std::size_t room_after(long position) {
    const rlim_t limit = this_process().limits[RLIMIT_FSIZE].rlim_cur;
    return limit - std::min(limit, as<rlim_t>(position));
}

/// Copies what is possible without waiting, or waits if nothing is.
long copy_between(copy_side source, copy_side sink, std::size_t size, bool nonblocking = false) {
    if (has(sink.target().flags, O_APPEND) && is_file(sink.target())) return -EINVAL;
    size = std::min(size, io_buffer::bytes_max);
    long total = 0;
    while (as<std::size_t>(total) < size) {
        std::size_t wanted = size - as<std::size_t>(total);
        // Bytes from a socket cannot be put back, so a pipe must have room for them.
        if (pipe_end* const pipe = as_kind<pipe_end>(sink.target())) {
            const pipe_buffer& buffer = *pipe->buffer();
            if (!has(pipe->events(), POLLOUT | POLLERR))
                return total != 0 ? total : or_wait(*pipe, -EAGAIN, POLLOUT, nonblocking);
            if (buffer.readers != 0) wanted = std::min(wanted, buffer.free_pages() * page_bytes);
        }
        auto bytes = source.look(wanted);
        if (!bytes.ok())
            return total != 0 ? total
                              : or_wait(source.target(), bytes.error(), POLLIN, nonblocking);
        if (bytes->empty()) break;
        const long count = sink.write(*bytes);
        if (count <= 0) return total != 0 ? total : or_wait(sink.target(), count, POLLOUT);
        TRY(source.consume(count));
        total += count;
        // SIGKILL has cut this write. At the size limit, Linux tries again, and so sends SIGXFSZ.
        if (is_file(sink.target()) && count < std::ssize(*bytes) &&
            room_after(sink.position()) != 0)
            break;
        // Another read could take the socket's error, which only the next call can return.
        if (source.target().kind == description::category::socket) break;
    }
    return total;
}

long send_file(int to, int from, user<long> offset, std::size_t size) {
    description& source = *TRY(source_of(from));
    description& sink = *TRY(sink_of(to));
    TRY(copy_side::of_descriptor(source, offset));
    if (!is_file(source) || S_ISDIR(source.status().st_mode) || as<long>(size) < 0) return -EINVAL;
    // Linux stores the offset even if it copies nothing.
    if (!offset.is_null()) TRY(offset.write(TRY(offset.read())));
    const bool sends_all =
        !is_file(sink) && as_kind<pipe_end>(sink) == nullptr && !has(sink.flags, O_NONBLOCK);
    size = std::min(size, io_buffer::bytes_max);
    for (long& total = this_thread().call.progress;;) {
        const long count =
            copy_between(TRY(copy_side::of_descriptor(source, offset)),
                         TRY(copy_side::of_descriptor(sink, {})), size - as<std::size_t>(total));
        if (count <= 0) return count == blocked || total == 0 ? count : total;
        total += count;
        if (!sends_all) return total;
    }
}

/// Directories cannot be spliced, nor descriptions without a type of file, such as an eventfd.
bool can_splice(description& target) {
    const unsigned type = target.status().st_mode & S_IFMT;
    return type != 0 && type != S_IFDIR;
}

long splice_bytes(int from, user<long> from_offset, int to, user<long> to_offset, std::size_t size,
                  unsigned flags) {
    description& source = *TRY(source_of(from));
    description& sink = *TRY(sink_of(to));
    pipe_end* const input = as_kind<pipe_end>(source);
    pipe_end* const output = as_kind<pipe_end>(sink);
    if ((input == nullptr && output == nullptr) ||
        (input != nullptr && output != nullptr && input->buffer() == output->buffer()))
        return -EINVAL;
    if (!can_splice(source) || !can_splice(sink)) return -EINVAL;
    return copy_between(TRY(copy_side::of_descriptor(source, from_offset)),
                        TRY(copy_side::of_descriptor(sink, to_offset)), size,
                        has(flags, SPLICE_F_NONBLOCK));
}

long tee_pipe(int from, int to, std::size_t size, unsigned flags) {
    pipe_end* const input = as_kind<pipe_end>(*TRY(source_of(from)));
    pipe_end* const output = as_kind<pipe_end>(*TRY(sink_of(to)));
    if (input == nullptr || output == nullptr || input->buffer() == output->buffer())
        return -EINVAL;
    const bool nonblocking = has(flags, SPLICE_F_NONBLOCK);
    auto bytes = TRY(copy_side::of_descriptor(*input, {})).look(size);
    if (!bytes.ok()) return or_wait(*input, bytes.error(), POLLIN, nonblocking);
    io_buffer buffer = io_buffer::of_kernel(*bytes);
    return or_wait(*output, output->write(buffer), POLLOUT, nonblocking);
}

long splice_memory(int number, user<iovec> parts, std::size_t count, unsigned flags) {
    pipe_end& pipe = *TRY(description_of<pipe_end>(number, -EBADF));
    io_buffer buffer = TRY(io_buffer::of_vector(parts, count));
    const bool nonblocking = has(flags, SPLICE_F_NONBLOCK);
    return pipe.is_writable() ? or_wait(pipe, pipe.write(buffer), POLLOUT, nonblocking)
                              : or_wait(pipe, pipe.read(buffer), POLLIN, nonblocking);
}

long copy_range(int from, user<long> from_offset, int to, user<long> to_offset, std::size_t size,
                unsigned flags) {
    description& source = *TRY(description_of(from));
    description& sink = *TRY(description_of(to));
    const struct stat input_status = source.status();
    const struct stat output_status = sink.status();
    if (S_ISDIR(input_status.st_mode) || S_ISDIR(output_status.st_mode)) return -EISDIR;
    if (flags != 0 || !S_ISREG(input_status.st_mode) || !S_ISREG(output_status.st_mode))
        return -EINVAL;
    if (!source.is_readable() || !sink.is_writable() || has(sink.flags, O_APPEND)) return -EBADF;
    if (input_status.st_dev != output_status.st_dev) return -EXDEV;
    const copy_side input = TRY(copy_side::of_descriptor(source, from_offset));
    const copy_side output = TRY(copy_side::of_descriptor(sink, to_offset));
    size = std::min(size, as<std::size_t>(std::max(input_status.st_size - input.position(), 0L)));
    // Unlike the other copies, this one stops at the size limit without a signal.
    if (const std::size_t room = room_after(output.position()); room != 0)
        size = std::min(size, room);
    if (input_status.st_ino == output_status.st_ino &&
        as<std::size_t>(std::abs(input.position() - output.position())) < size)
        return -EINVAL;
    return copy_between(input, output, size);
}

}  // namespace

void add_transfer_calls() {
    using size = std::size_t;
    on(SYS_read, [](int number, user<char> bytes, size count) {
        return read_into(number, io_buffer::of_user(bytes, count));
    });
    on(SYS_write, [](int number, user<char> bytes, size count) {
        copy_sanitizer_report(number, bytes, count);
        return write_from(number, io_buffer::of_user(bytes, count));
    });
    on(SYS_readv, [](int number, user<iovec> parts, size count) {
        return read_into(number, io_buffer::of_vector(parts, count));
    });
    on(SYS_writev, [](int number, user<iovec> parts, size count) {
        return write_from(number, io_buffer::of_vector(parts, count));
    });
    on(SYS_pread64, [](int number, user<char> bytes, size count, long offset) {
        return offset < 0 ? -EINVAL : read_into(number, io_buffer::of_user(bytes, count), offset);
    });
    on(SYS_pwrite64, [](int number, user<char> bytes, size count, long offset) {
        return offset < 0 ? -EINVAL : write_from(number, io_buffer::of_user(bytes, count), offset);
    });
    on(SYS_preadv, [](int number, user<iovec> parts, size count, long offset) {
        return offset < 0 ? -EINVAL : read_into(number, io_buffer::of_vector(parts, count), offset);
    });
    on(SYS_pwritev, [](int number, user<iovec> parts, size count, long offset) {
        return offset < 0 ? -EINVAL
                          : write_from(number, io_buffer::of_vector(parts, count), offset);
    });
    on(SYS_preadv2,
       [](int number, user<iovec> parts, size count, long offset, long, int flags) -> long {
           TRY(check_vector_options(offset, flags));
           return read_into(number, io_buffer::of_vector(parts, count), offset, flags);
       });
    on(SYS_pwritev2,
       [](int number, user<iovec> parts, size count, long offset, long, int flags) -> long {
           TRY(check_vector_options(offset, flags));
           return write_from(number, io_buffer::of_vector(parts, count), offset, flags);
       });
    on(SYS_sendfile, send_file);
    on(SYS_splice, splice_bytes);
    on(SYS_tee, tee_pipe);
    on(SYS_vmsplice, splice_memory);
    on(SYS_copy_file_range, copy_range);
}

}  // namespace partita::guest
