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
#include <protocol/watch_records.hpp>

#include "../base/heap.hpp"

namespace partita::guest {
namespace {

constexpr std::size_t read_bytes_max = 60 << 10;  // unless a record is larger

struct link_state {
    std::string outgoing;
    std::string output_copies;  ///< records that overtake `outgoing`
    /// Grows when a record needs it, because a fork of a snapshot may have to copy the whole heap.
    std::string incoming = std::string(read_bytes_max, '\0');
    std::size_t begin = 0;  ///< of the bytes in `incoming` that have not been handled
    std::size_t end = 0;
    long socket = protocol::control_descriptor;
    bool is_starting = false;  ///< see end_start()
    bool is_receiving = false;
    bool is_watched = false;
};
constinit shared_state<link_state> simulator;
/// Null until the boot has created the state. reach_limit() must work without it.
constinit link_state* booted_link = nullptr;
constinit std::array<record_receiver, protocol::subjects> receivers{};
constinit itimerval ticks{};

[[noreturn]] void exit_real_process() {
    for (;;) real(SYS_exit_group, 0);
}

long own_socket() {
    return booted_link == nullptr ? protocol::control_descriptor : booted_link->socket;
}

void write_all(std::string_view bytes) {
    while (!bytes.empty()) {
        const long count = real(SYS_sendto, own_socket(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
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

void write_output_copies() {
    write_all(simulator->output_copies);
    simulator->output_copies.clear();
}

void write_buffered() {
    write_output_copies();
    write_all(simulator->outgoing);
    simulator->outgoing.clear();
}

/// Returns the next bytes from the simulator. They are valid until the next call.
std::string_view read_exactly(std::size_t size) {
    link_state& link = *simulator;
    if (link.end - link.begin < size) {
        std::memmove(link.incoming.data(), link.incoming.data() + link.begin,
                     link.end - link.begin);
        link.end -= std::exchange(link.begin, 0);
        if (link.incoming.size() < size) link.incoming.resize(size);
    }
    while (link.end - link.begin < size) {
        const long count = real(SYS_read, own_socket(), link.incoming.data() + link.end,
                                std::max(size, read_bytes_max) - link.end);
        if (count <= 0) exit_real_process();
        link.end += as<std::size_t>(count);
    }
    link.begin += size;
    return {link.incoming.data() + link.begin - size, size};
}

/// Receives records up to `reply` or `run`.
long receive_records() {
    GUEST_ASSERT(!std::exchange(simulator->is_receiving, true));
    for (;;) {
        const protocol::record next = receive_record();
        const bool is_reply = next.is<protocol::reply>();
        if (next.is<protocol::configure>())
            simulator->is_starting = next.as<protocol::configure>().is_first != 0;
        if (!is_reply) receivers[as<std::size_t>(next.kind.subject)](next);
        if (!is_reply && !next.is<protocol::run>()) continue;
        simulator->is_receiving = false;
        return is_reply ? next.as<protocol::reply>().result : 0;
    }
}

/// Does not allocate.
void write_remaining() {
    if (booted_link == nullptr) return;
    write_all(booted_link->output_copies);
    if (booted_link->is_starting) write_record(protocol::start_ended{});
    write_all(booted_link->outgoing);
}

[[noreturn]] void wait_for_end() {
    char byte = 0;
    while (real(SYS_read, own_socket(), &byte, 1) > 0) continue;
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
    if (simulator->outgoing.size() >= buffered_bytes_max && !simulator->is_starting &&
        !simulator->is_receiving)
        write_buffered();
}

long exchange_records() {
    end_start();
    write_buffered();
    return receive_records();
}

long exchange_records_unnoticed() {
    write_buffered();
    return receive_records();
}

void report_computing() { write_record(protocol::still_computing{}); }

void start_watching() { simulator->is_watched = true; }

void copy_output(std::uint32_t stream, std::string_view bytes) {
    constexpr std::size_t copied_bytes_max = 64 << 10;
    if (!simulator->is_watched) return;
    protocol::append_record(simulator->output_copies, protocol::output_copy{stream}, bytes);
    if (simulator->output_copies.size() >= copied_bytes_max) write_output_copies();
}

bool is_halt_requested() {
    if (!simulator->is_watched) return false;
    write_output_copies();
    write_record(protocol::may_halt{});
    return receive_record().is<protocol::halt_machine>();
}

void discard_outgoing() {
    simulator->outgoing.clear();
    simulator->is_starting = false;
}

void start_ticks(long interval) {
    ticks.it_interval = ticks.it_value = {interval / second, interval % second / microsecond};
    real(SYS_setitimer, ITIMER_PROF, &ticks);
}

void receive_configuration() {
    booted_link = &*simulator;
    receive_records();
}

void end_start() {
    if (!std::exchange(simulator->is_starting, false)) return;
    write_output_copies();
    write_record(protocol::start_ended{});
    receive_records();
}

long fork_real_process(bool shares_descriptors) {
    const long parent = real(SYS_getppid);
    const long child =
        real(SYS_clone, (shares_descriptors ? CLONE_FILES : 0) | CLONE_PARENT | SIGCHLD);
    if (child < 0) end_with(shortage::processes);
    if (child != 0) return child;
    real(SYS_prctl, PR_SET_PDEATHSIG, SIGKILL);
    if (real(SYS_getppid) != parent) exit_real_process();
    real(SYS_setitimer, ITIMER_PROF, &ticks);
    return 0;
}

void announce_carrier_end() {
    write_record(protocol::carrier_ended{as<std::int32_t>(real(SYS_getpid))});
}

void write_at_once(std::string_view record) { write_all(record); }

long ask_for_offsets(std::string_view question, std::vector<std::uint32_t>& offsets) {
    write_all(question);
    protocol::record next = receive_record();
    for (; next.is<protocol::file_offsets>(); next = receive_record()) {
        const std::size_t count = offsets.size();
        offsets.resize(count + next.data.size() / sizeof(std::uint32_t));
        next.data.copy(as<char*>(&offsets[count]), next.data.size());
    }
    GUEST_ASSERT(next.is<protocol::reply>());
    return next.as<protocol::reply>().result;
}

long receive_socket() {
    char byte = 0;
    iovec part{&byte, 1};
    alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control{};
    msghdr message{};
    message.msg_iov = &part;
    message.msg_iovlen = 1;
    message.msg_control = control.data();
    message.msg_controllen = control.size();
    if (real(SYS_recvmsg, own_socket(), &message) <= 0) exit_real_process();
    if (message.msg_controllen == 0) return -1;
    int socket = -1;
    std::memcpy(&socket, control.data() + CMSG_LEN(0), sizeof socket);
    return socket;
}

protocol::record receive_record() {
    protocol::record_header header;
    read_exactly(sizeof header).copy(as<char*>(&header), sizeof header);
    const std::string_view bytes = read_exactly(header.body_bytes + header.data_bytes);
    return {header.kind, bytes.substr(0, header.body_bytes), bytes.substr(header.body_bytes)};
}

long& simulator_socket() { return simulator->socket; }

void halt() {
    write_remaining();
    wait_for_end();
}

void end_with(shortage kind) {
    std::string_view cause =
        "this system refuses more memory; raise `ulimit -v`, `ulimit -d`, `ulimit -f` or the "
        "container's limit on memory";
    if (kind == shortage::processes)
        cause =
            "this system refuses another process; raise `ulimit -u` or the container's limit on "
            "processes";
    if (kind == shortage::descriptors)
        cause = "this system refuses another descriptor; raise `ulimit -n`";
    // Without the buffered records, which the simulator would keep for other trials.
    write_record(protocol::limit_reached{.is_shortage = 1}, cause);
    wait_for_end();
}

void reach_limit(std::string_view reason) {
    write_remaining();
    write_record(protocol::limit_reached{}, reason);
    wait_for_end();
}

}  // namespace partita::guest
