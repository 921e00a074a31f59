#pragma once

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>

#include <memory>
#include <string>

#include "../base/user_memory.hpp"
#include "../tasks/process.hpp"

namespace partita::guest {

/// An open file description. Its functions never wait: they return -EAGAIN, and the caller waits
/// for notify(). Its destructor may run in any process, also outside a system call.
class description : public std::enable_shared_from_this<description> {
   public:
    /// The classes that callers need to tell apart. Such a class has a constant `own_kind`.
    enum class category {
        other,
        file,
        pipe,
        socket,
        epoll,
        timer,
        signals,
        process,
        inotify,
        counter,
        ring
    };

    explicit description(category own_category, int open_flags = O_RDWR);
    description(const description&) = delete;
    description& operator=(const description&) = delete;
    virtual ~description() = default;

    /// Both advance the buffer and return the number of bytes, which may be short. The caller has
    /// checked the access mode. write() raises SIGPIPE itself.
    virtual long read(io_buffer&) { return -EINVAL; }
    virtual long write(io_buffer&) { return -EINVAL; }
    /// The current bits of poll(), including POLLRDNORM and POLLWRNORM.
    virtual unsigned events() = 0;
    /// An ioctl that has a row in the table and does not apply to all descriptions.
    virtual long control(unsigned /*request*/, long /*argument*/) { return -ENOTTY; }
    /// fstat(). The default is an anonymous inode with a number of its own.
    virtual struct stat status();
    /// The target of its link in /proc/PID/fd, such as `socket:[12]`.
    virtual std::string link_text() = 0;

    /// Reports that these bits of events() may have been set: wakes threads, is an edge for epoll,
    /// and sends SIGIO if that was requested.
    void notify(unsigned changed = all_events);
    [[nodiscard]] bool is_readable() const;
    [[nodiscard]] bool is_writable() const;

    const category kind;
    int flags;  ///< as from F_GETFL
    wait_queue waiters;
    long receive_timeout = never;  ///< of a blocking call
    long send_timeout = never;
    f_owner_ex signal_owner{F_OWNER_PID, 0};  ///< receives SIGIO and SIGURG
    int io_signal = 0;                        ///< F_SETSIG
    int io_descriptor = -1;                   ///< the number that `io_signal` reports
    const ino_t identity;                     ///< unique among descriptions
};

inline constexpr unsigned readable = POLLIN | POLLRDNORM;
inline constexpr unsigned writable = POLLOUT | POLLWRNORM;

/// Returns null if the description is of another class.
template <typename Kind>
Kind* as_kind(description& target) {
    return target.kind == Kind::own_kind ? static_cast<Kind*>(&target) : nullptr;
}

/// Sends the signal to the description's owner, if it has one.
void signal_owner_of(const description&, int signal);

/// Returns `outcome` unless that is -EAGAIN and the call may block. Then it waits for the event,
/// POLLIN or POLLOUT, within the description's timeout for that direction.
long or_wait(description&, long outcome, unsigned event, bool nonblocking = false);

/// Calls `attempt(buffer)` until the buffer is exhausted, as a blocking write and MSG_WAITALL do.
/// Ends early at the end of the file, an error, a signal or the timeout, and after one attempt if
/// the call may not block. Returns the bytes of all attempts, or the error if there are none.
long transfer_all(description& target, io_buffer& buffer, unsigned event, bool nonblocking,
                  const auto& attempt) {
    long& total = this_thread().call.progress;
    buffer.seek(as<std::size_t>(total));
    for (;;) {
        long count = attempt(buffer);
        if (count < 0) count = or_wait(target, count, event, nonblocking);
        if (count == blocked) return blocked;
        if (count <= 0) return total > 0 ? total : count;
        total += count;
        if (buffer.remaining() == 0 || nonblocking || has(target.flags, O_NONBLOCK)) return total;
    }
}

/// Adds the bytes before the buffer's position to the trace of the call. Returns `outcome`.
long traced(const io_buffer&, long outcome);

}  // namespace partita::guest
