// A snapshot is a node whose real processes do nothing but fork. A real fork copies private memory.
// This file and real_file give each fork its own heap, shared memory and files.

#include "snapshots.hpp"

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
        if (range.is_shared()) file.for_writing();
    });
    map_own_shared_memory();
}

}  // namespace

void become_snapshot() {
    const bool shares_descriptors = has_other_carriers();
    const bool can_fork = !has_private_view() && (!shares_descriptors || can_close_ranges());
    std::vector<std::int32_t> needed{as<std::int32_t>(simulator_socket())};
    for (const long each : real_descriptors()) needed.push_back(as<std::int32_t>(each));
    answer(protocol::frozen{can_fork, shares_descriptors}, needed);
    while (can_fork) {
        const long socket = receive_socket();
        std::set<long> descriptors = descriptors_in(receive_record().data);
        descriptors.insert(socket);
        if (shares_descriptors) close_all_except(descriptors);
        const auto forks = fork_all_carriers(map_own_shared_memory);
        if (forks.empty()) return begin_fork(socket, shares_descriptors);
        if (!shares_descriptors) real(SYS_close, socket);
        answer(protocol::forked{}, forks);
    }
}

}  // namespace partita::guest
