// The descriptor table, and the calls that apply to every kind of descriptor.

#include <linux/close_range.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>

#include <partita/text/hash.hpp>

#include "kernel.hpp"

namespace partita::guest {
namespace {

constexpr std::size_t transfer_bytes_max = 64 << 20;

struct output_stream final : description {
    explicit output_stream(int stream) : number(stream) {
        mode |= S_IFIFO;
        flags = O_WRONLY;
    }
    long write(std::string_view bytes) override {
        for (std::size_t done = 0; done < bytes.size(); done += record_bytes_max)
            send({record_kind::output, number}, std::string(bytes.substr(done, record_bytes_max)));
        state().bytes_printed += bytes.size() + sizeof(record);
        if (state().bytes_printed > transfer_bytes_max) refuse("it printed 64 MiB without waiting");
        if (number == 1) this_thread().polling = 0;
        return std::ssize(bytes);
    }
    unsigned events() override { return POLLOUT; }
    int number;
};

struct event_counter final : description {
    long read(std::span<char> buffer) override {
        if (buffer.size() < sizeof count) return -EINVAL;
        if (count == 0) return -EAGAIN;
        const std::uint64_t value = is_semaphore ? 1 : count;
        *as<std::uint64_t*>(buffer.data()) = value;
        count -= value;
        return sizeof count;
    }
    long write(std::string_view bytes) override {
        if (bytes.size() < sizeof count) return -EINVAL;
        count += *as<const std::uint64_t*>(bytes.data());
        notify();
        return sizeof count;
    }
    unsigned events() override { return count != 0 ? POLLIN | POLLOUT : POLLOUT; }
    std::uint64_t count = 0;
    bool is_semaphore = false;
};

long open_counter(unsigned count, int flags) {
    const auto counter = std::make_shared<event_counter>();
    counter->count = count;
    counter->is_semaphore = (flags & EFD_SEMAPHORE) != 0;
    return add_descriptor(counter, flags);
}

long open_pipe(int* numbers, int flags) {
    numbers[0] = numbers[1] = -1;
    for (const auto& each : make_pipe()) *numbers++ = as<int>(add_descriptor(each, flags));
    return 0;
}

long write_to(description& target, std::string_view bytes) {
    const long result = target.write(bytes.substr(0, transfer_bytes_max));
    if (result == -EPIPE) raise_in(this_thread(), SIGPIPE);
    return or_wait(target, traced(bytes.data(), result), POLLOUT);
}

long duplicate(int from, int to, int flags) {
    const auto target = description_of(from);
    if (to < 0 || to >= descriptors_max) return -EBADF;
    if (from != to) this_process().descriptors[to] = {target, (flags & O_CLOEXEC) != 0};
    return to;
}

long close_descriptors(unsigned first, unsigned last, unsigned flags) {
    const auto is_inside = [&](const auto& it) {
        return as<unsigned>(it.first) >= first && as<unsigned>(it.first) <= last;
    };
    for (auto& each : this_process().descriptors) each.second.closes_on_exec |= is_inside(each);
    if ((flags & CLOSE_RANGE_CLOEXEC) == 0) std::erase_if(this_process().descriptors, is_inside);
    return 0;
}

long control_descriptor_flags(int number, int command, long argument) {
    description& target = *description_of(number);
    descriptor& entry = this_process().descriptors[number];
    constexpr int changeable = O_NONBLOCK | O_APPEND;
    switch (command) {
        case F_DUPFD:
        case F_DUPFD_CLOEXEC:
            if (as<unsigned>(argument) >= descriptors_max) return -EINVAL;
            return add_descriptor(entry.target, command == F_DUPFD ? 0 : O_CLOEXEC,
                                  as<int>(argument));
        case F_GETFD:
            return entry.closes_on_exec ? FD_CLOEXEC : 0;
        case F_SETFD:
            entry.closes_on_exec = (argument & FD_CLOEXEC) != 0;
            return 0;
        case F_GETFL:
            return target.flags;
        case F_SETFL:
            target.flags = (target.flags & ~changeable) | (as<int>(argument) & changeable);
            return 0;
        case F_GETLK:
        case F_OFD_GETLK:
            as<struct flock*>(argument)->l_type = F_UNLCK;
            return 0;
        case F_SETLK:
        case F_SETLKW:
        case F_OFD_SETLK:
        case F_OFD_SETLKW:
            if (state().processes.size() > 1 || command >= F_OFD_SETLK)
                report_limit("locks a file with fcntl, which excludes no other holder");
            return 0;
        default:
            return -EINVAL;
    }
}

long control_device(int number, unsigned request, int* argument) {
    description& target = *description_of(number);
    if (request == FIOCLEX || request == FIONCLEX)
        return control_descriptor_flags(number, F_SETFD, request == FIOCLEX ? FD_CLOEXEC : 0);
    if (request == FIONBIO) {
        target.flags = (target.flags & ~O_NONBLOCK) | (*argument != 0 ? O_NONBLOCK : 0);
    } else if (request == FIONREAD && target.kind == description::category::socket) {
        *argument = as<int>(readable_bytes(target));
    } else {
        if (request == SIOCGIFCONF) report_limit("lists the network interfaces, which fails");
        return -ENOTTY;
    }
    return 0;
}

std::size_t total_size(const iovec* parts, std::size_t count) {
    if (count > UIO_MAXIOV) fail_call(EINVAL);
    std::size_t size = 0;
    for (const iovec& each : std::span(parts, count))
        size += std::min(each.iov_len, transfer_bytes_max - size);
    return size;
}

}  // namespace

void description::notify() {
    ++edges;
    wake_watchers();
}

const std::shared_ptr<description>& description_of(int number) {
    const thread& self = this_thread();
    if (self.awaited_file && number == as<int>(self.registers[REG_RDI])) return self.awaited_file;
    const auto it = this_process().descriptors.find(number);
    if (it == this_process().descriptors.end()) fail_call(EBADF);
    return it->second.target;
}

long add_descriptor(std::shared_ptr<description> target, int flags, int least) {
    auto& table = this_process().descriptors;
    for (auto it = table.lower_bound(least); it != table.end() && it->first == least; ++it) ++least;
    if (least >= descriptors_max) refuse("it has more than 16,384 open descriptors");
    target->flags |= flags & O_NONBLOCK;
    if (target->identity == 0) target->identity = ++state().last_identity;
    table[least] = {std::move(target), (flags & O_CLOEXEC) != 0};
    return least;
}

long or_wait(const description& target, long result, int event, bool nonblocking) {
    if (result != -EAGAIN) return result;
    if (nonblocking || (target.flags & O_NONBLOCK) != 0) return wait_until(0, -EAGAIN);
    thread& self = this_thread();
    const long deadline = deadline_of(target, event);
    self.restartable = deadline == never;
    self.awaited_file = description_of(as<int>(self.registers[REG_RDI]));
    return watch_until(deadline, -EAGAIN);
}

long traced(const char* bytes, long result) {
    if (state().traces_calls && result > 0)
        state().call_digest = as<std::uint32_t>(name_hash({bytes, as<std::size_t>(result)}));
    return result;
}

std::string gather(const iovec* parts, std::size_t count) {
    const std::size_t size = total_size(parts, count);
    std::string bytes;
    for (; bytes.size() < size; ++parts)
        bytes.append(as<char*>(parts->iov_base), std::min(parts->iov_len, size - bytes.size()));
    return bytes;
}

std::string buffer_for(const iovec* parts, std::size_t count) {
    return std::string(total_size(parts, count), '\0');
}

long scatter(std::string_view bytes, long result, const iovec* parts) {
    bytes = bytes.substr(0, as<std::size_t>(std::max(traced(bytes.data(), result), 0L)));
    for (; !bytes.empty(); ++parts)
        bytes.remove_prefix(bytes.copy(as<char*>(parts->iov_base), parts->iov_len));
    return result;
}

void open_standard_streams() {
    const auto ends = make_pipe();
    state().input = ends[1];
    add_descriptor(ends[0], 0);
    for (const int number : {1, 2}) add_descriptor(std::make_shared<output_stream>(number), 0);
}

void add_descriptor_calls() {
    on(SYS_read, [](int number, char* buffer, unsigned size) {
        description& source = *description_of(number);
        return or_wait(source, traced(buffer, source.read({buffer, size})));
    });
    on(SYS_readv, [](int number, const iovec* parts, unsigned count) {
        description& source = *description_of(number);
        std::string buffer = buffer_for(parts, count);
        return or_wait(source, scatter(buffer, source.read(buffer), parts));
    });
    on(SYS_write, [](int number, const char* bytes, unsigned size) {
        return write_to(*description_of(number), {bytes, size});
    });
    on(SYS_writev, [](int number, const iovec* parts, unsigned count) {
        description& target = *description_of(number);
        return write_to(target, gather(parts, count));
    });
    on(SYS_close,
       [](int number) { return this_process().descriptors.erase(number) != 0 ? 0 : -EBADF; });
    on(SYS_close_range, close_descriptors);
    on(SYS_dup, [](int number) { return add_descriptor(description_of(number), 0); });
    on(SYS_dup2, [](int from, int to) { return duplicate(from, to, 0); });
    on(SYS_dup3, duplicate);
    on(SYS_fcntl, control_descriptor_flags);
    on(SYS_ioctl, control_device);
    on(SYS_pipe, [](int* numbers) { return open_pipe(numbers, 0); });
    on(SYS_pipe2, open_pipe);
    on(SYS_eventfd, [](unsigned count) { return open_counter(count, 0); });
    on(SYS_eventfd2, open_counter);
}

}  // namespace partita::guest
