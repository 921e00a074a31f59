#pragma once

#include "../base/byte_queue.hpp"
#include "description.hpp"

namespace partita::guest {

class pipe_end;

/// The state that the ends of a pipe or a FIFO share.
struct pipe_buffer {
    static constexpr std::size_t usual_capacity = 1 << 16;

    byte_queue bytes;
    std::size_t capacity = usual_capacity;
    std::vector<pipe_end*> ends;
    int readers = 0;
    int writers = 0;
    std::uint64_t reader_opens = 0;  ///< all so far; a blocked open() of a FIFO waits for a change
    std::uint64_t writer_opens = 0;
    wait_queue opens;
    struct stat status {};  ///< of its inode
    std::string path;       ///< of a FIFO
    unsigned job = 0;       ///< whose standard input it is; 0: none

    /// Call before any use of `bytes` whose result a program sees.
    void note_reading() const;
    // Linux limits the pages of a pipe, and small writes leave parts of them empty.
    [[nodiscard]] std::size_t used_pages() const;
    [[nodiscard]] std::size_t free_pages() const;
    /// Appends what fits, and returns the number of bytes or -EAGAIN.
    long append(io_buffer&);

   private:
    long written_ = 0;             // all bytes so far
    std::vector<long> page_ends_;  // `written_` at the end of each page; the first may be read
    std::size_t last_page_bytes_ = 0;
};

class pipe_end final : public description {
   public:
    static constexpr category own_kind = category::pipe;
    pipe_end(std::shared_ptr<pipe_buffer>, int open_flags);
    ~pipe_end() override;

    long read(io_buffer&) override;
    long write(io_buffer&) override;
    unsigned events() override;
    long control(unsigned request, long argument) override;
    struct stat status() override;
    std::string link_text() override;

    [[nodiscard]] const std::shared_ptr<pipe_buffer>& buffer() const { return buffer_; }
    /// Notifies all ends after a change of the buffer.
    void notify_ends(unsigned changed);

   private:
    std::shared_ptr<pipe_buffer> buffer_;
    std::uint64_t writer_opens_;  // before this end was opened; see events()
};

/// Returns the buffer of a new pipe that this user owns.
std::shared_ptr<pipe_buffer> make_pipe(const credentials& owner);

/// Opens an end of a FIFO, or of a pipe through /proc/PID/fd. May return `blocked` until the other
/// end is open; it then uses thread::call.scratch.
result<std::shared_ptr<description>> open_fifo(const std::shared_ptr<pipe_buffer>&, int flags);

}  // namespace partita::guest
