#include "guest_process.hpp"

#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <span>

#include <partita/runtime/node.hpp>
#include <partita/runtime/progress.hpp>

#include "../../protocol/machine_records.hpp"
#include "../../protocol/thread_records.hpp"
#include "guest_start.hpp"

namespace partita::detail {
namespace {

[[noreturn]] void lose_process() {
    cannot_simulate("process lost: the system ended the node's process or did not start it");
}

void send_descriptor(int socket, int descriptor) {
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
    std::memcpy(CMSG_DATA(header), &descriptor, sizeof descriptor);
    sendmsg(socket, &message, MSG_NOSIGNAL);
}

template <typename Item>
std::vector<Item> items_in(std::string_view data) {
    std::vector<Item> items(data.size() / sizeof(Item));
    data.copy(reinterpret_cast<char*>(items.data()), items.size() * sizeof(Item));
    return items;
}

template <protocol::record_body Body>
std::string encoded(const Body& body, std::span<const std::int32_t> numbers = {}) {
    std::string record;
    protocol::append_record(record, body,
                            {reinterpret_cast<const char*>(numbers.data()), numbers.size_bytes()});
    return record;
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
    const result<int> child = spawn_guest(other_end);
    close(other_end);
    if (!child) cannot_simulate("process lost: " + child.error().message);
    process->group_ = *child;
    return process;
}

guest_process::~guest_process() {
    if (group_ > 0 && parent_ == getpid()) {
        kill(-group_, SIGKILL);
        while (waitpid(-group_, nullptr, 0) > 0 || errno == EINTR) continue;
    }
    close(socket_);
    if (descriptors_) descriptors_->is_in_use = false;
}

int guest_process::open_socket() {
    std::array<int, 2> ends{};
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) lose_process();
    socket_ = ends[0];
    return ends[1];
}

void guest_process::write(std::string_view records) {
    while (!records.empty()) {
        const ssize_t count = ::send(socket_, records.data(), records.size(), MSG_NOSIGNAL);
        if (count < 0 && errno != EINTR) lose_process();
        records.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
    }
}

bool guest_process::was_killed() const {
    siginfo_t end{};
    return waitid(P_PGID, static_cast<id_t>(group_), &end, WEXITED | WNOHANG | WNOWAIT) != 0 ||
           end.si_pid != 0;
}

std::string_view guest_process::peek(std::size_t size) {
    while (incoming_.size() - position_ < size) {
        incoming_.erase(0, std::exchange(position_, 0));
        std::array<char, 1 << 16> buffer;
        const ssize_t count = read(socket_, buffer.data(), buffer.size());
        if (count > 0) {
            incoming_.append(buffer.data(), static_cast<std::size_t>(count));
        } else if (count == 0 || (errno == EAGAIN ? was_killed() : errno != EINTR)) {
            lose_process();
        }
    }
    return {incoming_.data() + position_, size};
}

std::string_view guest_process::receive() {
    constexpr std::size_t size_max = protocol::data_bytes_max + 256;
    for (;;) {
        count_progress();
        const std::size_t size = protocol::record_bytes(peek(sizeof(protocol::record_header)));
        if (size > size_max) lose_process();
        const std::string_view bytes = peek(size);
        position_ += size;
        const protocol::record next = protocol::record_in(bytes);
        if (next.is<protocol::still_computing>()) continue;
        if (!next.is<protocol::carrier_ended>()) return bytes;
        const int ended = next.as<protocol::carrier_ended>().process;
        while (waitpid(ended, nullptr, 0) < 0 && errno == EINTR) continue;
    }
}

// ---- snapshots ----

std::unique_ptr<guest_snapshot> guest_snapshot::take(std::unique_ptr<guest_process>& process,
                                                     protocol::fork_obstacle& obstacle) {
    process->write(encoded(protocol::freeze{}));
    const protocol::record answer = protocol::record_in(process->receive());
    if (!answer.is<protocol::frozen>()) lose_process();
    obstacle = answer.as<protocol::frozen>().obstacle;
    if (obstacle != protocol::fork_obstacle::none) return nullptr;
    std::unique_ptr<guest_snapshot> snapshot(new guest_snapshot);
    snapshot->shares_descriptors_ = answer.as<protocol::frozen>().shares_descriptors != 0;
    snapshot->files_ = items_in<protocol::frozen_file>(answer.data);
    snapshot->table_ = std::exchange(process->descriptors_, nullptr);
    if (!snapshot->table_) snapshot->table_ = std::make_shared<shared_descriptors>();
    snapshot->table_->is_in_use = false;
    for (const protocol::frozen_file& each : snapshot->files_)
        snapshot->table_->needed.insert(static_cast<std::int32_t>(each.descriptor));
    process->processor_.reset();
    process->incoming_ = {};
    process->position_ = 0;
    snapshot->frozen_ = std::move(process);
    return snapshot;
}

guest_snapshot::~guest_snapshot() {
    for (const protocol::frozen_file& each : files_)
        table_->needed.erase(table_->needed.find(static_cast<std::int32_t>(each.descriptor)));
}

std::unique_ptr<guest_process> guest_snapshot::fork() {
    std::unique_ptr<guest_process> child(new guest_process);
    for (const int each : processes_) child->processor_->add(each);
    const int other_end = child->open_socket();
    send_descriptor(frozen_->socket_, other_end);
    close(other_end);
    std::vector<std::int32_t> needed;
    if (shares_descriptors_) {
        std::ranges::unique_copy(table_->needed, std::back_inserter(needed));
        child->descriptors_ = table_;
        table_->is_in_use = true;
        // The snapshot keeps the fork's end open, so a killed fork shows only as silence.
        constexpr timeval silence_max{1, 0};
        setsockopt(child->socket_, SOL_SOCKET, SO_RCVTIMEO, &silence_max, sizeof silence_max);
    }
    const std::chrono::nanoseconds start = real_time();
    frozen_->write(encoded(protocol::fork_snapshot{}, needed));
    const protocol::record answer = protocol::record_in(frozen_->receive());
    if (!answer.is<protocol::forked>()) lose_process();
    // The fork copies after this answer, about one byte in a nanosecond.
    const std::chrono::nanoseconds copy_time(answer.as<protocol::forked>().copied_bytes);
    fork_time_ = std::min(fork_time_, real_time() - start + copy_time);
    const bool is_first = processes_.empty();
    for (const protocol::forked_process& each : items_in<protocol::forked_process>(answer.data)) {
        if (child->group_ == 0) child->group_ = each.child;
        setpgid(each.child, child->group_);
        if (!is_first) continue;
        processes_.push_back(each.parent);
        bytes_ += static_cast<std::size_t>(each.parent_bytes);
    }
    return child;
}

}  // namespace partita::detail
