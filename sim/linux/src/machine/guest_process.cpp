#include "guest_process.hpp"

#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>

#include <partita/runtime/node.hpp>
#include <partita/runtime/progress.hpp>
#include <partita/text/shortage.hpp>

#include "../../protocol/machine_records.hpp"
#include "../../protocol/thread_records.hpp"
#include "guest_start.hpp"
#include "sharing/keeper/machine_keeper.hpp"

namespace partita::detail {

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

void lose_process() {
    cannot_simulate(
        "this system has ended the process of a simulated machine; it may lack memory, or a limit "
        "of `ulimit` or of the container is too low");
}

guest_process::guest_process(std::shared_ptr<machine_keeper> keeper)
    : keeper_(std::move(keeper)), owner_(getpid()) {}

std::unique_ptr<guest_process> guest_process::start(std::shared_ptr<machine_keeper> keeper) {
    std::unique_ptr<guest_process> process(new guest_process(std::move(keeper)));
    const owned_descriptor other_end = process->open_socket();
    const result<int> child =
        process->keeper_ ? process->keeper_->start(*other_end) : spawn_guest(*other_end);
    if (!child) cannot_simulate(child.error().message);
    process->group_ = process->watched_group_ = *child;
    if (process->keeper_) process->processor_->add_new(*child);
    return process;
}

guest_process::~guest_process() {
    if (group_ <= 0 || owner_ != getpid()) return;
    if (keeper_) {
        keeper_->end(group_);
        return;
    }
    kill(-group_, SIGKILL);
    while (waitpid(-group_, nullptr, 0) > 0 || errno == EINTR) continue;
}

owned_descriptor guest_process::open_socket() {
    owned_descriptor own_end;
    owned_descriptor other_end;
    std::tie(own_end, other_end) = open_socket_pair(SOCK_STREAM);
    if (!own_end) cannot_simulate("this system refuses a pair of sockets; raise `ulimit -n`");
    socket_ = std::move(own_end);
    // Snapshots that share the guest's descriptors keep its end open, so a killed guest may show
    // only as silence.
    constexpr timeval silence_max{1, 0};
    if (keeper_) setsockopt(*socket_, SOL_SOCKET, SO_RCVTIMEO, &silence_max, sizeof silence_max);
    return other_end;
}

void guest_process::write(std::string_view records) {
    expect_process(watched_group_);
    while (!records.empty()) {
        const ssize_t count = ::send(*socket_, records.data(), records.size(), MSG_NOSIGNAL);
        if (count < 0 && errno != EINTR) lose_process();
        records.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
    }
}

/// The keeper kills the whole group when one of its processes dies.
bool guest_process::was_killed() const { return kill(-watched_group_, 0) != 0; }

std::string_view guest_process::peek(std::size_t size) {
    while (incoming_.size() - position_ < size) {
        incoming_.erase(0, std::exchange(position_, 0));
        expect_process(watched_group_);
        if (is_trial_abandoned()) cannot_simulate("interrupted");
        std::array<char, 1 << 16> buffer;
        const ssize_t count = read(*socket_, buffer.data(), buffer.size());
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
        if (next.is<protocol::limit_reached>() &&
            next.as<protocol::limit_reached>().is_shortage != 0)
            cannot_simulate(std::string(next.data));
        if (!next.is<protocol::carrier_ended>()) return bytes;
        const int ended = next.as<protocol::carrier_ended>().process;
        while (!keeper_ && waitpid(ended, nullptr, 0) < 0 && errno == EINTR) continue;
    }
}

}  // namespace partita::detail
