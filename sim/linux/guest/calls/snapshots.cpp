// A snapshot is a node whose real processes do nothing but fork. A real fork copies private memory.
// This file and real_file give each fork its own heap, shared memory and files.

#include "snapshots.hpp"

#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <climits>
#include <span>

#include "../base/heap.hpp"
#include "../host/link.hpp"
#include "../memory/address_space.hpp"
#include "../tasks/scheduler.hpp"

namespace partita::guest {
namespace {

constexpr long close_range_call = 436;

void for_each_range_of_memory_file(const auto& visit) {
    for (const auto& [id, owner] : all_processes()) {
        if (!owner.memory) continue;
        for (const auto& [address, range] : owner.memory->ranges()) {
            if (range.source && range.source->content && range.source->content->is_in_memory())
                visit(range, *range.source->content);
        }
    }
}

/// A private mapping shows later writes to its file, but not those to a copy of the file.
bool has_private_view() {
    bool has_view = false;
    for_each_range_of_memory_file(
        [&](const mapping& range, const real_file&) { has_view = has_view || !range.is_shared(); });
    return has_view;
}

/// Closes what other machines have in the table of descriptors that this one has copied.
/// Before Linux 5.9 this has no effect, which only costs memory.
void close_all_except(const std::set<long>& descriptors) {
    long first = 0;
    for (const long each : descriptors) {
        if (each > first) real(close_range_call, first, each - 1, 0);
        first = each + 1;
    }
    real(close_range_call, first, INT_MAX, 0);
}

/// `socket` is that of the snapshot, or of the fork that the answer is about.
template <protocol::record_body Body, typename Item>
void answer(long socket, const Body& body, const std::vector<Item>& items) {
    std::string record;
    protocol::append_record(record, body,
                            {as<const char*>(items.data()), items.size() * sizeof(Item)});
    // The process that has asked may have ended, which must not end the snapshot.
    for (std::string_view rest = record; !rest.empty();) {
        const long count = real(SYS_sendto, socket, rest.data(), rest.size(), MSG_NOSIGNAL);
        if (count <= 0) return;
        rest.remove_prefix(as<std::size_t>(count));
    }
}

void map_own_shared_memory() {
    for (const auto& [id, owner] : all_processes()) {
        if (owner.memory && is_carried_here(owner)) return owner.memory->map_shared_again();
    }
}

/// The first real process of a fork leads its process group.
constinit shared_state<long> fork_leader;

void join_fork() {
    real(SYS_setpgid, 0, *fork_leader);
    map_own_shared_memory();
}

/// `member` is first_member if the fork has a table of descriptors of its own.
void begin_fork(long socket, ledger_member member) {
    *fork_leader = real(SYS_getpid);
    real(SYS_setpgid, 0, 0);
    if (member == first_member) {
        std::set<long> descriptors = real_descriptors();
        descriptors.insert(socket);
        close_all_except(descriptors);
        begin_ledger();
    } else {
        set_group_of_member(member, *fork_leader);
    }
    simulator_socket() = socket;
    inherit_real_files(member);
    // Stores to shared memory need no system call, so its files are copied now.
    for_each_range_of_memory_file([](const mapping& range, real_file& file) {
        if (range.is_shared()) file.for_mapping();
    });
    map_own_shared_memory();
}

protocol::frozen_file describe_real_file(long descriptor) {
    constexpr long bytes_per_block = 512;
    struct stat status {};
    real(SYS_fstat, descriptor, &status);
    const bool is_in_memory = status.st_nlink == 0;
    return {status.st_ino,
            as<std::uint64_t>(is_in_memory ? status.st_blocks * bytes_per_block : 0)};
}

std::uint64_t shared_memory_bytes() {
    std::set<long> descriptors;
    std::uint64_t bytes = 0;
    for_each_range_of_memory_file([&](const mapping&, const real_file& file) {
        if (descriptors.insert(*file).second) bytes += describe_real_file(*file).bytes;
    });
    return bytes;
}

/// Returns first_member if the common table may be too full for another fork. Linux gives out the
/// lowest free descriptor, so the number of the fork's socket shows that.
ledger_member admit_to_table(long socket) {
    rlimit limit{};
    real(SYS_getrlimit, RLIMIT_NOFILE, &limit);
    close_unused_descriptors();
    if (as<rlim_t>(socket) > limit.rlim_cur / 2) return first_member;
    const ledger_member member = add_member(own_ledger_member());
    enter_descriptor(socket, member);
    return member;
}

}  // namespace

void become_snapshot() {
    const bool shares_descriptors = has_other_carriers();
    const protocol::fork_obstacle obstacle =
        has_private_view() ? protocol::fork_obstacle::private_view : protocol::fork_obstacle::none;
    std::vector<protocol::frozen_file> files;
    for (const long each : real_descriptors()) {
        if (const protocol::frozen_file file = describe_real_file(each); file.bytes != 0)
            files.push_back(file);
    }
    const std::uint64_t copied_bytes = shared_memory_bytes();
    answer(simulator_socket(), protocol::frozen{obstacle}, files);
    while (obstacle == protocol::fork_obstacle::none) {
        const long socket = receive_socket();
        if (socket < 0) continue;  // the table is full, and the other end sees a closed socket
        const ledger_member member = shares_descriptors ? admit_to_table(socket) : first_member;
        if (!shares_descriptors || member != first_member) {
            const auto forks = fork_all_carriers(join_fork);
            if (forks.empty()) return begin_fork(socket, member);
            answer(socket, protocol::forked{copied_bytes}, forks);
        }
        if (member == first_member) real(SYS_close, socket);
    }
}

}  // namespace partita::guest
