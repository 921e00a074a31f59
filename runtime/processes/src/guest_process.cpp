#include "guest_process.hpp"

#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cstring>
#include <map>

#include <partita/runtime/node.hpp>
#include <partita/runtime/progress.hpp>

#include "../protocol/machine_records.hpp"
#include "../protocol/thread_records.hpp"

namespace partita::detail {
namespace {

[[noreturn]] void become_guest(int socket, int parent) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent) _exit(1);
    setpgid(0, 0);
    dup2(socket, protocol::control_descriptor);
    fcntl(protocol::control_descriptor, F_SETFD, 0);
    closefrom(protocol::control_descriptor + 1);
    for (int number = 0; number < protocol::control_descriptor; ++number) close(number);
    // Each of the node's files takes a descriptor.
    rlimit files{};
    getrlimit(RLIMIT_NOFILE, &files);
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
    const int file = memfd_create("partita-node", MFD_CLOEXEC);
    const std::string_view image = guest_image();
    std::array name{const_cast<char*>("partita-node"), static_cast<char*>(nullptr)};
    if (write(file, image.data(), image.size()) > 0) fexecve(file, name.data(), &name.back());
    _exit(1);
}

[[noreturn]] void lose_process() {
    cannot_simulate("process lost: the system ended the node's process or did not start it");
}

}  // namespace

#ifndef __x86_64__
std::string_view guest_image() { return {}; }
#endif

std::string take_text(std::string_view& data) {
    std::string text(data.substr(0, data.find('\0')));
    data.remove_prefix(std::min(data.size(), text.size() + 1));
    return text;
}

void cannot_simulate(std::string reason) {
    static thread_local std::string text;
    text = std::move(reason);
    throw bound_reached{text};
}

guest_process::guest_process() : parent_(getpid()) {}

std::unique_ptr<guest_process> guest_process::start() {
    std::unique_ptr<guest_process> process(new guest_process);
    const int other_end = process->open_socket();
    process->group_ = ::fork();
    if (process->group_ == 0) become_guest(other_end, process->parent_);
    close(other_end);
    if (process->group_ > 0) setpgid(process->group_, process->group_);
    return process;
}

guest_process::~guest_process() {
    if (group_ > 0 && parent_ == getpid()) {
        kill(-group_, SIGKILL);
        while (waitpid(-group_, nullptr, 0) > 0 || errno == EINTR) continue;
    }
    close(socket_);
}

int guest_process::open_socket() {
    std::array<int, 2> ends{};
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) lose_process();
    socket_ = ends[0];
    return ends[1];
}

std::unique_ptr<guest_process> guest_process::fork() const {
    std::unique_ptr<guest_process> child(new guest_process);
    child->processor_->add(group_);
    const int other_end = child->open_socket();
    char byte = 0;
    iovec part{&byte, 1};
    alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control{};
    msghdr message{};
    message.msg_iov = &part;
    message.msg_iovlen = 1;
    message.msg_control = control.data();
    message.msg_controllen = control.size();
    cmsghdr* const header = CMSG_FIRSTHDR(&message);
    header->cmsg_len = CMSG_LEN(sizeof(int));
    header->cmsg_level = SOL_SOCKET;
    header->cmsg_type = SCM_RIGHTS;
    std::memcpy(CMSG_DATA(header), &other_end, sizeof other_end);
    sendmsg(socket_, &message, MSG_NOSIGNAL);
    close(other_end);
    child->group_ = child->receive().as<protocol::forked>().process;
    return child;
}

std::unique_ptr<guest_process> guest_process::from_snapshot(const std::string& setup) {
    constexpr std::size_t snapshots_max = 128;
    // Per thread, because a guest dies with the thread that started it.
    static thread_local std::map<std::string, std::unique_ptr<guest_process>> snapshots;
    if (!snapshots.empty() && snapshots.begin()->second->parent_ != getpid()) snapshots.clear();
    if (!snapshots.contains(setup)) {
        auto process = start();
        process->send_encoded(setup);
        if (process->receive().as<protocol::snapshot>().can_fork == 0) return process;
        if (snapshots.size() == snapshots_max) snapshots.erase(snapshots.begin());
        process->processor_.reset();
        snapshots[setup] = std::move(process);
    }
    return snapshots[setup]->fork();
}

void guest_process::send_encoded(std::string_view records) {
    constexpr std::size_t buffered_bytes_max = 256 << 10;
    outgoing_ += records;
    if (outgoing_.size() > buffered_bytes_max) write_outgoing();
}

void guest_process::write_outgoing() {
    for (std::string_view rest = outgoing_; !rest.empty();) {
        const ssize_t count = ::send(socket_, rest.data(), rest.size(), MSG_NOSIGNAL);
        if (count < 0 && errno != EINTR) lose_process();
        rest.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
    }
    outgoing_.clear();
}

std::string_view guest_process::take(std::size_t size) {
    while (incoming_.size() - position_ < size) {
        incoming_.erase(0, std::exchange(position_, 0));
        std::array<char, 1 << 16> buffer;
        const ssize_t count = read(socket_, buffer.data(), buffer.size());
        if (count > 0) {
            incoming_.append(buffer.data(), static_cast<std::size_t>(count));
        } else if (count == 0 || errno != EINTR) {
            lose_process();
        }
    }
    position_ += size;
    return {incoming_.data() + position_ - size, size};
}

protocol::record guest_process::receive() {
    constexpr std::size_t body_bytes_max = 256;
    write_outgoing();
    for (;;) {
        count_progress();
        protocol::record_header header;
        std::memcpy(&header, take(sizeof header).data(), sizeof header);
        if (header.body_bytes > body_bytes_max || header.data_bytes > protocol::data_bytes_max)
            lose_process();
        const std::string_view bytes = take(header.body_bytes + header.data_bytes);
        const protocol::record next{header.kind, bytes.substr(0, header.body_bytes),
                                    bytes.substr(header.body_bytes)};
        if (next.is<protocol::still_computing>()) continue;
        if (!next.is<protocol::carrier_ended>()) return next;
        const int ended = next.as<protocol::carrier_ended>().process;
        while (waitpid(ended, nullptr, 0) < 0 && errno == EINTR) continue;
    }
}

}  // namespace partita::detail
