#include "link.hpp"

#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/time.h>

#include <array>
#include <utility>

#include <protocol/machine_records.hpp>
#include <protocol/thread_records.hpp>

#include "../base/heap.hpp"

namespace partita::guest {
namespace {

using protocol::control_descriptor;

struct link_state {
    static constexpr std::size_t incoming_bytes = 2 * std::size_t{protocol::data_bytes_max};

    std::string outgoing;
    char* incoming = new char[incoming_bytes];
    std::size_t begin = 0;  ///< of the bytes in `incoming` that have not been handled
    std::size_t end = 0;
    bool is_snapshot = false;  ///< has not yet been assigned to a trial
    bool is_shared = false;    ///< trials will be forks of the snapshot
    bool is_receiving = false;
    int carriers = 1;
};
constinit shared_state<link_state> simulator;
/// Null until the boot has created the state. reach_limit() must work without it.
constinit link_state* booted_link = nullptr;
constinit std::array<record_receiver, protocol::subjects> receivers{};
constinit itimerval ticks{};

[[noreturn]] void exit_real_process() {
    for (;;) real(SYS_exit_group, 0);
}

void write_all(std::string_view bytes) {
    while (!bytes.empty()) {
        const long count =
            real(SYS_sendto, control_descriptor, bytes.data(), bytes.size(), MSG_NOSIGNAL);
        if (count <= 0) exit_real_process();
        bytes.remove_prefix(as<std::size_t>(count));
    }
}

/// Sends a record ahead of the buffered ones, without allocating.
template <protocol::record_body Body>
void write_record(const Body& body, std::string_view data = {}) {
    const protocol::record_header header{Body::kind,
                                         std::is_empty_v<Body> ? 0U : std::uint32_t{sizeof body},
                                         as<std::uint32_t>(data.size())};
    std::array<char, sizeof header + sizeof body> start{};
    std::memcpy(start.data(), &header, sizeof header);
    std::memcpy(start.data() + sizeof header, &body, header.body_bytes);
    write_all({start.data(), sizeof header + header.body_bytes});
    write_all(data);
}

void write_buffered() {
    write_all(simulator->outgoing);
    simulator->outgoing.clear();
}

/// Returns the next bytes from the simulator. They are valid until the next call.
std::string_view read_exactly(std::size_t size) {
    link_state& link = *simulator;
    if (link.end - link.begin < size) {
        std::memmove(link.incoming, link.incoming + link.begin, link.end - link.begin);
        link.end -= std::exchange(link.begin, 0);
    }
    while (link.end - link.begin < size) {
        // Reading little at a time touches few pages of the buffer, which each fork would copy.
        constexpr std::size_t read_bytes = 64 << 10;
        const long count =
            real(SYS_read, control_descriptor, link.incoming + link.end,
                 std::min(std::max(size, read_bytes), link_state::incoming_bytes - link.end));
        if (count <= 0) exit_real_process();
        link.end += as<std::size_t>(count);
    }
    link.begin += size;
    return {link.incoming + link.begin - size, size};
}

/// Receives records up to `reply` or `run`.
long receive_records() {
    GUEST_ASSERT(!std::exchange(simulator->is_receiving, true));
    for (;;) {
        protocol::record_header header;
        read_exactly(sizeof header).copy(as<char*>(&header), sizeof header);
        const std::string_view bytes = read_exactly(header.body_bytes + header.data_bytes);
        const protocol::record next{header.kind, bytes.substr(0, header.body_bytes),
                                    bytes.substr(header.body_bytes)};
        const bool is_reply = next.is<protocol::reply>();
        if (next.is<protocol::configure>()) {
            simulator->is_snapshot = next.as<protocol::configure>().is_snapshot != 0;
            simulator->is_shared = next.as<protocol::configure>().is_shared != 0;
        }
        if (!is_reply) receivers[as<std::size_t>(header.kind.subject)](next);
        if (!is_reply && !next.is<protocol::run>()) continue;
        simulator->is_receiving = false;
        return is_reply ? next.as<protocol::reply>().result : 0;
    }
}

/// Returns true in the child.
bool fork_real_process(long flags) {
    const long parent = real(SYS_getppid);
    const long child = real(SYS_clone, flags | CLONE_PARENT | SIGCHLD);
    if (child < 0) reach_limit("process limit: this machine cannot start another process");
    if (child != 0) return false;
    real(SYS_prctl, PR_SET_PDEATHSIG, SIGKILL);
    if (real(SYS_getppid) != parent) exit_real_process();
    real(SYS_setitimer, ITIMER_PROF, &ticks);
    return true;
}

int receive_socket() {
    char byte = 0;
    iovec part{&byte, 1};
    alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control{};
    msghdr message{};
    message.msg_iov = &part;
    message.msg_iovlen = 1;
    message.msg_control = control.data();
    message.msg_controllen = control.size();
    if (real(SYS_recvmsg, control_descriptor, &message) <= 0) exit_real_process();
    int socket = -1;
    std::memcpy(&socket, control.data() + CMSG_LEN(0), sizeof socket);
    return socket;
}

/// Forks once for each socket that the simulator sends. Returns in the children.
void serve_forks() {
    for (;;) {
        const int socket = receive_socket();
        const bool is_child = fork_real_process(0);
        if (is_child) real(SYS_dup2, socket, control_descriptor);
        real(SYS_close, socket);
        if (!is_child) continue;
        real(SYS_setpgid, 0, 0);
        return write_record(protocol::forked{as<std::int32_t>(real(SYS_getpid))});
    }
}

/// Does not allocate.
void write_remaining() {
    if (booted_link == nullptr) return;
    if (booted_link->is_snapshot) write_record(protocol::snapshot{});
    write_all(booted_link->outgoing);
}

[[noreturn]] void wait_for_end() {
    char byte = 0;
    while (real(SYS_read, control_descriptor, &byte, 1) > 0) continue;
    exit_real_process();
}

}  // namespace

void set_receiver(protocol::subject subject, record_receiver receiver) {
    receivers[as<std::size_t>(subject)] = receiver;
}

std::string& outgoing_records() { return simulator->outgoing; }

void after_append() {
    // The simulator must see the output of an endless loop to be able to end it. It does not read
    // while it writes, so nothing is written while records arrive.
    constexpr std::size_t buffered_bytes_max = 64 << 10;
    if (simulator->outgoing.size() >= buffered_bytes_max && !simulator->is_snapshot &&
        !simulator->is_receiving)
        write_buffered();
}

long exchange_records() {
    leave_snapshot();
    write_buffered();
    return receive_records();
}

long exchange_records_unnoticed() {
    GUEST_ASSERT(!simulator->is_snapshot || !simulator->is_shared);
    write_buffered();
    return receive_records();
}

void report_computing() { write_record(protocol::still_computing{}); }

void start_ticks(long interval) {
    ticks.it_interval = ticks.it_value = {interval / second, interval % second / microsecond};
    real(SYS_setitimer, ITIMER_PROF, &ticks);
}

void receive_configuration() {
    booted_link = &*simulator;
    receive_records();
}

void leave_snapshot() {
    if (!std::exchange(simulator->is_snapshot, false)) return;
    const bool can_fork = simulator->is_shared && simulator->carriers == 1;
    write_record(protocol::snapshot{can_fork});
    if (can_fork) {
        share_heap(false);
        serve_forks();
    }
    receive_records();
}

bool fork_carrier() {
    share_heap(true);
    ++simulator->carriers;
    return fork_real_process(CLONE_FILES);
}

void announce_carrier_end() {
    --simulator->carriers;
    write_record(protocol::carrier_ended{as<std::int32_t>(real(SYS_getpid))});
}

void halt() {
    write_remaining();
    wait_for_end();
}

void reach_limit(std::string_view reason) {
    write_remaining();
    write_record(protocol::limit_reached{}, reason);
    wait_for_end();
}

}  // namespace partita::guest
