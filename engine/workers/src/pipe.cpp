#include <partita/workers/pipe.hpp>

#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <set>
#include <system_error>

namespace partita::engine {
namespace {

constexpr std::size_t read_bytes_max = 64u << 10;

/// The descriptors of all open `ours` ends. Not thread-safe.
std::set<int>& ends_of_parent() {
    static std::set<int> ends;
    return ends;
}

/// Calls recv(), appends the bytes to `out` and returns its result. A stack buffer avoids the
/// zeroing that growing the vector would cost.
ssize_t receive(int descriptor, std::vector<std::byte>& out, int flags) {
    std::byte buffer[read_bytes_max];
    const ssize_t count = TEMP_FAILURE_RETRY(recv(descriptor, buffer, sizeof buffer, flags));
    if (count > 0) out.insert(out.end(), buffer, buffer + count);
    return count;
}

bool would_wait() { return errno == EAGAIN || errno == EWOULDBLOCK; }

}  // namespace

pipe_end& pipe_end::operator=(pipe_end&& other) noexcept {
    if (this != &other) {
        close();
        descriptor_ = std::exchange(other.descriptor_, -1);
    }
    return *this;
}

void pipe_end::close() {
    if (descriptor_ < 0) return;
    ends_of_parent().erase(descriptor_);
    ::close(descriptor_);
    descriptor_ = -1;
}

bool pipe_end::write_all(std::span<const std::byte> bytes) const {
    while (!bytes.empty()) {
        // Unlike a pipe(2), a socket can avoid SIGPIPE without a signal handler.
        const ssize_t count = send(descriptor_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
        if (count < 0 && errno != EINTR) return false;
        if (count > 0) bytes = bytes.subspan(static_cast<std::size_t>(count));
    }
    return true;
}

bool pipe_end::read_more(std::vector<std::byte>& out) const {
    return receive(descriptor_, out, 0) > 0;
}

pipe_end::passage pipe_end::write_some(std::span<const std::byte> bytes,
                                       std::size_t& written) const {
    const ssize_t count = TEMP_FAILURE_RETRY(
        send(descriptor_, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT));
    written = count > 0 ? static_cast<std::size_t>(count) : 0;
    if (count >= 0) return passage::some;
    return would_wait() ? passage::none_now : passage::closed;
}

pipe_end::passage pipe_end::read_some(std::vector<std::byte>& out) const {
    const ssize_t count = receive(descriptor_, out, MSG_DONTWAIT);
    if (count > 0) return passage::some;
    return count < 0 && would_wait() ? passage::none_now : passage::closed;
}

pipe_pair make_pipe() {
    int ends[2] = {-1, -1};
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
        throw std::system_error(errno, std::generic_category(),
                                "this system refuses a pair of sockets; raise `ulimit -n`");
    }
    pipe_pair pair{pipe_end(ends[0]), pipe_end(ends[1])};
    ends_of_parent().insert(ends[0]);
    return pair;
}

void close_ends_of_parent() {
    for (const int descriptor : ends_of_parent()) ::close(descriptor);
    ends_of_parent().clear();
}

}  // namespace partita::engine
