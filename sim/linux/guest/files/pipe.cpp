#include "pipe.hpp"

#include <sys/ioctl.h>

#include <algorithm>

#include "../tasks/lifecycle.hpp"
#include "../tasks/signals.hpp"

namespace partita::guest {
namespace {

/// A blocked open() of a FIFO. Its end already counts as a reader or writer.
struct fifo_opening {
    std::shared_ptr<pipe_end> end;
    std::uint64_t partner_opens = 0;
};

}  // namespace

void pipe_buffer::note_reading() const {
    if (job != 0) note_input_read(job);
}

std::size_t pipe_buffer::used_pages() const {
    const long consumed = written_ - as<long>(bytes.size());
    return as<std::size_t>(page_ends_.end() - std::ranges::upper_bound(page_ends_, consumed));
}

std::size_t pipe_buffer::free_pages() const {
    const std::size_t pages = capacity / page_bytes;
    return pages - std::min(pages, used_pages());
}

long pipe_buffer::append(io_buffer& source) {
    constexpr std::size_t page = page_bytes;
    page_ends_.erase(page_ends_.begin(), page_ends_.end() - as<long>(used_pages()));
    // The part that exceeds whole pages joins the last page if all of it fits there. So a write of
    // up to PIPE_BUF bytes is never split.
    const std::size_t odd_bytes = source.remaining() % page;
    const std::size_t joining =
        !page_ends_.empty() && last_page_bytes_ + odd_bytes <= page ? odd_bytes : 0;
    const std::size_t space = joining + free_pages() * page;
    if (space == 0) return -EAGAIN;
    const long count = TRY(bytes.append(source, space));
    const long end = written_ + count;
    if (joining != 0) {
        written_ = page_ends_.back() = std::min(end, written_ + as<long>(joining));
        last_page_bytes_ += joining;
    }
    while (written_ < end) {
        last_page_bytes_ = std::min(page, as<std::size_t>(end - written_));
        written_ += as<long>(last_page_bytes_);
        page_ends_.push_back(written_);
    }
    return count;
}

pipe_end::pipe_end(std::shared_ptr<pipe_buffer> shared, int open_flags)
    : description(own_kind, open_flags),
      buffer_(std::move(shared)),
      writer_opens_(buffer_->writers != 0 ? 0 : buffer_->writer_opens) {
    if (buffer_->status.st_ino == 0) buffer_->status.st_ino = identity;
    buffer_->ends.push_back(this);
    buffer_->readers += is_readable() ? 1 : 0;
    buffer_->reader_opens += is_readable() ? 1 : 0;
    buffer_->writers += is_writable() ? 1 : 0;
    buffer_->writer_opens += is_writable() ? 1 : 0;
    buffer_->opens.wake();
}

pipe_end::~pipe_end() {
    std::erase(buffer_->ends, this);
    buffer_->readers -= is_readable() ? 1 : 0;
    buffer_->writers -= is_writable() ? 1 : 0;
    if (buffer_->ends.empty()) buffer_->bytes.drop(buffer_->bytes.size());
    if (buffer_->readers == 0 || buffer_->writers == 0) notify_ends(all_events);
}

void pipe_end::notify_ends(unsigned changed) {
    for (pipe_end* const each : buffer_->ends) {
        const unsigned relevant = (each->is_readable() ? readable | POLLHUP : 0U) |
                                  (each->is_writable() ? writable | POLLERR : 0U);
        if (has(changed, relevant)) each->notify(changed & relevant);
    }
}

long pipe_end::read(io_buffer& target) {
    if (target.remaining() == 0) return 0;
    buffer_->note_reading();
    if (buffer_->bytes.empty()) return buffer_->writers == 0 ? 0 : -EAGAIN;
    const bool was_full = buffer_->free_pages() == 0;
    const long count = TRY(buffer_->bytes.move_to(target));
    count_own_progress();
    if (was_full) notify_ends(writable);
    return count;
}

long pipe_end::write(io_buffer& source) {
    if (source.remaining() == 0) return 0;
    if (buffer_->readers == 0) {
        signal_caller(SIGPIPE);
        return -EPIPE;
    }
    const long count = TRY(buffer_->append(source));
    notify_ends(readable);
    return count;
}

unsigned pipe_end::events() {
    const pipe_buffer& pipe = *buffer_;
    unsigned bits = 0;
    if (is_readable() && !pipe.bytes.empty()) bits |= readable;
    // A FIFO that has had no writer since this end was opened has not hung up.
    if (is_readable() && pipe.writers == 0 && pipe.writer_opens != writer_opens_) bits |= POLLHUP;
    if (is_writable() && pipe.free_pages() != 0) bits |= writable;
    if (is_writable() && pipe.readers == 0) bits |= POLLERR;
    return bits;
}

long pipe_end::control(unsigned request, long argument) {
    if (request == FIONREAD) buffer_->note_reading();
    return request == FIONREAD ? user<int>{argument}.write(as<int>(buffer_->bytes.size()))
                               : -ENOTTY;
}

struct stat pipe_end::status() {
    return buffer_->status;
}

std::string pipe_end::link_text() {
    return buffer_->path.empty() ? "pipe:[" + std::to_string(buffer_->status.st_ino) + "]"
                                 : buffer_->path;
}

std::shared_ptr<pipe_buffer> make_pipe(const credentials& owner) {
    constexpr dev_t pipe_device = 13;
    const auto pipe = std::make_shared<pipe_buffer>();
    struct stat& status = pipe->status;
    status.st_dev = pipe_device;
    status.st_mode = S_IFIFO | S_IRUSR | S_IWUSR;
    status.st_nlink = 1;
    status.st_uid = owner.user.files;
    status.st_gid = owner.group.files;
    status.st_blksize = page_bytes;
    status.st_atim = status.st_mtim = status.st_ctim = to_timespec(wall_time());
    return pipe;
}

result<std::shared_ptr<description>> open_fifo(const std::shared_ptr<pipe_buffer>& pipe,
                                               int flags) {
    const int access = flags & O_ACCMODE;
    const std::uint64_t partner_opens =
        access == O_RDONLY ? pipe->writer_opens : pipe->reader_opens;
    std::shared_ptr<void>& scratch = this_thread().call.scratch;
    if (!scratch) {
        if (access == O_ACCMODE) return -EINVAL;
        if (access == O_WRONLY && has(flags, O_NONBLOCK) && pipe->readers == 0) return -ENXIO;
        const auto end =
            std::make_shared<pipe_end>(pipe, flags & (O_ACCMODE | O_NONBLOCK | O_APPEND));
        if (has(flags, O_NONBLOCK) || pipe->path.empty() ||
            (pipe->readers != 0 && pipe->writers != 0))
            return end;
        scratch = std::make_shared<fifo_opening>(fifo_opening{end, partner_opens});
    }
    const auto& opening = *static_cast<fifo_opening*>(scratch.get());
    if (opening.partner_opens != partner_opens) return opening.end;
    return wait_for(pipe->opens);
}

}  // namespace partita::guest
