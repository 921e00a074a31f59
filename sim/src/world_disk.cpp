// Tracing of disk operations.

#include <partita/text/list.hpp>

#include "world_host.hpp"

namespace partita {
namespace {

/// Lists the faults that affected an operation.
std::string faults_of(const disk_operation& request, const disk_operation& outcome) {
    std::vector<std::string_view> all;
    if (outcome.error) all.push_back(*outcome.error == disk_error::full ? "full" : "failed");
    if (outcome.lost) all.push_back("lost");
    if (outcome.flipped) all.push_back("rotten");
    if (outcome.offset != request.offset) all.push_back("misdirected");
    if (outcome.delay > duration{0}) all.push_back("slow");
    if (outcome.kept) {
        bool whole = true;
        for (std::uint64_t each = 1; each <= outcome.sectors(); ++each)
            whole = whole && outcome.kept(each);
        all.push_back(whole ? "kept" : "kept in part");
    }
    return joined(all);
}

}  // namespace

/// Records the operation, calls the disk watcher, and records any resulting faults.
void world::at_disk(node_id here, disk_operation& operation) {
    const std::string label = label_of(operation);
    const auto record_operation = [&] {
        return record({event_kind::disk, now_, here, {}, nullptr, {}, label});
    };
    const running_node* const instance = find(here);
    event_id number = operation.unsynced ? event_id{} : record_operation();
    const disk_operation request = operation;
    if (options_.disk) options_.disk(here, operation);
    const std::string faults = faults_of(request, operation);
    if (find(here) != instance) {  // it crashed first
        if (operation.unsynced) return;
        record({event_kind::disk_fault, now_, here, {}, nullptr, number, "not done"});
        return;
    }
    if (faults.empty()) return;
    if (operation.unsynced) number = record_operation();
    record({event_kind::disk_fault, now_, here, {}, nullptr, number, faults});
}

}  // namespace partita
