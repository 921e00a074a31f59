// The start of the guest kernel, and its side of the socket to the simulator.

#include <sched.h>
#include <sys/prctl.h>
#include <sys/socket.h>

#include "files.hpp"

namespace partita::guest {
namespace {

[[noreturn]] void leave() {
    for (;;) real(SYS_exit_group, 0);
}

void write_all(std::string_view bytes) {
    while (!bytes.empty()) {
        const long count =
            real(SYS_sendto, control_descriptor, bytes.data(), bytes.size(), MSG_NOSIGNAL);
        if (count <= 0) leave();
        bytes.remove_prefix(as<std::size_t>(count));
    }
}

/// Sends a record ahead of the buffered ones, without allocating.
void write_record(record header, std::string_view data = {}) {
    header.size = as<std::uint32_t>(data.size());
    write_all({as<const char*>(&header), sizeof header});
    write_all(data);
}

void read_at_least(std::size_t size) {
    while (state().incoming.size() < size) {
        char buffer[4096];
        const long count = real(SYS_read, control_descriptor, buffer, sizeof buffer);
        if (count <= 0) leave();
        state().incoming.append(buffer, as<std::size_t>(count));
    }
}

void apply_record(const record& header, std::string_view data) {
    switch (header.kind) {
        case record_kind::configure:
            state().home = data;
            state().traces_calls = header.number != 0;
            state().is_snapshot = header.value != 0;
            return;
        case record_kind::host:
            if (header.number != 0) {
                state().host_name = data;
                state().address = first_address + as<std::uint32_t>(state().hosts.size());
            }
            state().hosts.emplace_back(data);
            return;
        case record_kind::file:
        case record_kind::content:
            return restore_file(header, data);
        case record_kind::input:
            state().input->write(data);
            return;
        case record_kind::seed:
            state().random = as<std::uint64_t>(header.number);
            return;
        case record_kind::run:
            state().simulator_time = header.number;
            state().now = std::max(state().now, header.number);
            state().wall_offset = header.value - header.number;
            return;
        case record_kind::reply:
            return;
        default:
            return receive_packet(header, data);
    }
}

/// Forks once for each socket that the simulator sends. Returns in the children.
void serve_forks() {
    for (;;) {
        char byte = 0;
        iovec part{&byte, 1};
        alignas(cmsghdr) char control[CMSG_SPACE(sizeof(int))] = {};
        msghdr message{};
        message.msg_iov = &part;
        message.msg_iovlen = 1;
        message.msg_control = control;
        message.msg_controllen = sizeof control;
        if (real(SYS_recvmsg, control_descriptor, &message) <= 0) leave();
        int socket = -1;
        std::memcpy(&socket, control + CMSG_LEN(0), sizeof socket);
        const bool is_child = fork_process(0) == 0;
        if (is_child) real(SYS_dup2, socket, control_descriptor);
        real(SYS_close, socket);
        if (!is_child) continue;
        real(SYS_setpgid, 0, 0);
        return write_record({record_kind::forked, real(SYS_getpid)});
    }
}

}  // namespace

long fork_process(long flags) {
    const long simulator = real(SYS_getppid);
    const long child = real(SYS_clone, flags | CLONE_PARENT | SIGCHLD);
    if (child != 0) return child;
    real(SYS_prctl, PR_SET_PDEATHSIG, SIGKILL);
    if (real(SYS_getppid) != simulator) leave();
    return 0;
}

void send(const record& header, std::string_view data) {
    append_record(state().outgoing, header, data);
    // The simulator must see the output of an endless loop to be able to end it.
    constexpr std::size_t buffered_bytes_max = 64 << 10;
    if (state().is_snapshot || state().outgoing.size() < buffered_bytes_max) return;
    write_all(state().outgoing);
    state().outgoing.clear();
}

long receive() {
    for (;;) {
        record header;
        read_at_least(sizeof header);
        std::memcpy(&header, state().incoming.data(), sizeof header);
        read_at_least(sizeof header + header.size);
        apply_record(header, {state().incoming.data() + sizeof header, header.size});
        state().incoming.erase(0, sizeof header + header.size);
        if (header.kind == record_kind::run || header.kind == record_kind::reply)
            return header.number;
    }
}

void leave_snapshot() {
    if (!state().is_snapshot) return;
    state().is_snapshot = false;
    const bool is_alone = std::ranges::all_of(state().processes, [](const auto& it) {
        return it.second.status || it.first == state().running;
    });
    write_record({record_kind::snapshot, is_alone ? 1 : 0});
    if (is_alone) {
        share_heap(false);
        serve_forks();
    }
    receive();
}

long ask(const record& header, std::string_view data) {
    leave_snapshot();
    send(header, data);
    write_all(state().outgoing);
    state().outgoing.clear();
    state().bytes_printed = 0;
    return receive();
}

void report_limit(const std::string& text) {
    if (std::ranges::count(state().limits, text) != 0) return;
    state().limits.push_back(text);
    send({record_kind::limit}, text);
}

void refuse(std::string_view reason, long call) {
    if (state().is_snapshot) write_record({record_kind::snapshot, 0});
    write_all(state().outgoing);
    write_record({record_kind::refused, call}, reason);
    char byte = 0;
    while (real(SYS_read, control_descriptor, &byte, 1) > 0) continue;
    leave();
}

/// The arguments of the guest kernel are the program's path and then the program's arguments.
extern "C" [[noreturn]] void start_kernel(char** stack) {
    create_heap();
    receive();
    // Programs derive seeds from their process id, so it differs between nodes.
    const int id = state().running = state().last_id = 1000 + as<int>(next_random() % 8000);
    state().current = &state().threads[id];
    this_thread().owner = &state().processes[id];
    this_thread().id = this_process().id = this_process().group = id;
    this_process().parent = 1;
    this_process().directory = state().home;
    open_standard_streams();
    for (const auto add :
         {add_descriptor_calls, add_file_calls, add_machine_calls, add_memory_calls, add_poll_calls,
          add_process_calls, add_signal_calls, add_socket_calls, add_time_calls})
        add();
    start_trapping();
    long result = SYS_execve;
    asm volatile("syscall"
                 : "+a"(result)
                 : "D"(stack[1]), "S"(stack + 2), "d"(stack + 2 + as<long>(stack[0]))
                 : "rcx", "r11", "memory");
    refuse(result == -ENOENT ? "its interpreter does not exist"
                             : "it is neither a script with #! nor an x86-64 executable");
}
asm(".pushsection .text; .globl _start; _start: mov %rsp, %rdi; call start_kernel; .popsection");

}  // namespace partita::guest
