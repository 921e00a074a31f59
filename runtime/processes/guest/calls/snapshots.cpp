// A snapshot is a node whose real processes do nothing but fork. A real fork copies private memory.
// This file and real_file give each fork its own heap, shared memory and files.

#include "snapshots.hpp"

#include <sys/stat.h>

#include <climits>
#include <span>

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

/// Linux has close_range since version 5.9.
bool can_close_ranges() { return real(close_range_call, INT_MAX, INT_MAX, 0) == 0; }

/// Closes what earlier forks and discarded snapshots have left in the table of descriptors.
void close_all_except(const std::set<long>& descriptors) {
    long first = 0;
    for (const long each : descriptors) {
        if (each > first) real(close_range_call, first, each - 1, 0);
        first = each + 1;
    }
    real(close_range_call, first, INT_MAX, 0);
}

std::set<long> descriptors_in(std::string_view data) {
    std::set<long> descriptors;
    for (std::int32_t each = 0; !data.empty(); data.remove_prefix(sizeof each)) {
        data.copy(as<char*>(&each), sizeof each);
        descriptors.insert(each);
    }
    return descriptors;
}

template <protocol::record_body Body, typename Item>
void answer(const Body& body, const std::vector<Item>& items) {
    std::string record;
    protocol::append_record(record, body,
                            {as<const char*>(items.data()), items.size() * sizeof(Item)});
    write_at_once(record);
}

void map_own_shared_memory() {
    for (const auto& [id, owner] : all_processes()) {
        if (owner.memory && is_carried_here(owner)) return owner.memory->map_shared_again();
    }
}

void begin_fork(long socket, bool shares_descriptors) {
    if (!shares_descriptors) {
        std::set<long> descriptors = real_descriptors();
        descriptors.insert(socket);
        close_all_except(descriptors);
    }
    simulator_socket() = socket;
    inherit_real_files();
    // Stores to shared memory need no system call, so its files are copied now.
    for_each_range_of_memory_file([](const mapping& range, real_file& file) {
        if (range.is_shared()) file.for_mapping();
    });
    map_own_shared_memory();
}

protocol::fork_obstacle find_fork_obstacle() {
    if (has_private_view()) return protocol::fork_obstacle::private_view;
    if (has_other_carriers() && !can_close_ranges()) return protocol::fork_obstacle::old_linux;
    return protocol::fork_obstacle::none;
}

protocol::frozen_file describe_real_file(long descriptor) {
    constexpr long bytes_per_block = 512;
    struct stat status {};
    real(SYS_fstat, descriptor, &status);
    const bool is_in_memory = status.st_nlink == 0;
    return {descriptor, status.st_ino,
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

}  // namespace

void become_snapshot() {
    const bool shares_descriptors = has_other_carriers();
    const protocol::fork_obstacle obstacle = find_fork_obstacle();
    std::vector<protocol::frozen_file> needed{{.descriptor = simulator_socket()}};
    for (const long each : real_descriptors()) needed.push_back(describe_real_file(each));
    const std::uint64_t copied_bytes = shared_memory_bytes();
    answer(protocol::frozen{obstacle, shares_descriptors}, needed);
    while (obstacle == protocol::fork_obstacle::none) {
        const long socket = receive_socket();
        std::set<long> descriptors = descriptors_in(receive_record().data);
        descriptors.insert(socket);
        if (shares_descriptors) close_all_except(descriptors);
        const auto forks = fork_all_carriers(map_own_shared_memory);
        if (forks.empty()) return begin_fork(socket, shares_descriptors);
        if (!shares_descriptors) real(SYS_close, socket);
        answer(protocol::forked{copied_bytes}, forks);
    }
}

}  // namespace partita::guest
