#include "guest_snapshot.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include <partita/runtime/node.hpp>

namespace partita::detail {
namespace {

/// A snapshot must save this much time.
constexpr std::chrono::milliseconds snapshot_saving_min(15);

/// The note of a snapshot must be small. It lists the processes only so that they can be moved.
constexpr std::size_t listed_processes_max = 1024;

}  // namespace

bool running_machine::is_worth_snapshot() const {
    return saving >= std::max<std::chrono::nanoseconds>(snapshot_saving_min, fork_cost);
}

protocol::fork_obstacle guest_snapshot::take(running_machine& machine, shelf_key key,
                                             bool is_of_setup) {
    machine.saving = {};
    std::string request;
    protocol::append_record(request, protocol::freeze{});
    machine.process->write(request);
    const protocol::record answer = protocol::record_in(machine.process->receive());
    if (!answer.is<protocol::frozen>()) lose_process();
    const protocol::fork_obstacle obstacle = answer.as<protocol::frozen>().obstacle;
    if (obstacle != protocol::fork_obstacle::none) return obstacle;
    const auto files = items_in<protocol::frozen_file>(answer.data);

    // It ends the snapshot if anything fails before the keeper has that.
    const std::unique_ptr<guest_process> frozen = std::move(machine.process);
    guest_snapshot snapshot;
    snapshot.keeper_ = frozen->keeper_;
    snapshot.socket_ = std::move(frozen->socket_);
    snapshot.group_ = frozen->group_;
    machine = snapshot.fork();
    if (!machine.process) lose_process();
    snapshot.processes_.resize(std::min(snapshot.processes_.size(), listed_processes_max));
    snapshot.keeper_->put(key,
                          {.descriptor = *snapshot.socket_,
                           .group = std::exchange(frozen->group_, 0),
                           .bytes = snapshot.bytes_,
                           .files = files,
                           .note = bytes_of_items<int>(snapshot.processes_)},
                          is_of_setup);
    return obstacle;
}

std::optional<guest_snapshot> guest_snapshot::borrow(std::shared_ptr<machine_keeper> keeper,
                                                     shelf_key key) {
    std::optional<machine_keeper::borrowed_item> item = keeper->get(key);
    if (!item) return std::nullopt;
    guest_snapshot snapshot;
    snapshot.keeper_ = std::move(keeper);
    snapshot.socket_ = std::move(item->descriptor);
    snapshot.group_ = item->group;
    snapshot.processes_ = items_in<int>(item->note);
    return snapshot;
}

running_machine guest_snapshot::fork() try {
    std::unique_ptr<guest_process> child(new guest_process(keeper_));
    child->watched_group_ = group_;
    // The snapshot works while this process waits, so they need only one processor.
    for (const int each : processes_) child->processor_->add(each);
    const std::chrono::nanoseconds start = real_time();
    {
        const owned_descriptor other_end = child->open_socket();
        const int number = *other_end;
        if (!pass_descriptors(*socket_, " ", {&number, 1})) return {};
    }
    const protocol::record answer = protocol::record_in(child->receive());
    if (!answer.is<protocol::forked>()) return {};
    // The fork copies after this answer, about one byte in a nanosecond.
    const std::chrono::nanoseconds copy_time(answer.as<protocol::forked>().copied_bytes);
    fork_time_ = std::min(fork_time_, real_time() - start + copy_time);
    const bool is_first = processes_.empty();
    std::vector<int> children;
    for (const protocol::forked_process& each : items_in<protocol::forked_process>(answer.data)) {
        children.push_back(each.child);
        child->processor_->add(each.child);  // another worker may have moved the snapshot
        if (!is_first) continue;
        processes_.push_back(each.parent);
        bytes_ += static_cast<std::uint64_t>(each.parent_bytes);
    }
    keeper_->adopt(children);
    child->group_ = child->watched_group_ = children.front();
    return {.process = std::move(child), .fork_cost = fork_time_ * fork_cost_factor};
} catch (const bound_reached&) {
    return {};
}

}  // namespace partita::detail
