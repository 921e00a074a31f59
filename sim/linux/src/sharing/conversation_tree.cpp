#include "conversation_tree.hpp"

#include <malloc.h>

#include <algorithm>
#include <span>
#include <utility>

#include <partita/text/hash.hpp>

#include "strand_file.hpp"

namespace partita::detail {
namespace {

/// A strand that grew without a limit would be copied again and again.
constexpr std::size_t full_strand_bytes = 1 << 20;
/// What a mapping counts as, so that a process stays far below Linux's limit on their number.
constexpr std::size_t mapping_bytes = 32 << 10;
/// Each takes a descriptor.
constexpr std::size_t borrowed_snapshots_max = 128;
/// Where several trials have parted, a snapshot need only save this much time. The start of the
/// smallest test program takes longer.
constexpr std::chrono::nanoseconds junction_saving_min = std::chrono::microseconds(250);

std::uint64_t digest_after(const tree_position& position, const record_span& input) {
    constexpr std::hash<std::string_view> hash_of;
    std::uint64_t digest = mix_bits(position.digest() + hash_of(input.bytes));
    for (const block_part& each : input.parts) digest = mix_bits(digest + hash_of(each.bytes));
    return digest;
}

bool is_junction(const tree_position& position) {
    return position.place->junctions.contains(position.length);
}

bool repeats_output(guest_process& process, record_span output) {
    for (shared_block block; !output.bytes.empty();) {
        const protocol::record expected = output.take_first(block);
        const protocol::record actual = protocol::record_in(process.receive());
        if (actual.kind != expected.kind || actual.body != expected.body ||
            actual.data != expected.data)
            return false;
    }
    return true;
}

/// Sends several inputs at a time, which saves most switches between the two processes. They must
/// fit into the socket's buffer, because the guest kernel does not read while it writes.
bool repeat_exchanges(guest_process& process, std::span<const tree_position> steps) {
    constexpr std::size_t batch_bytes_max = 32 << 10;
    const auto input_at = [&](std::size_t index) {
        return steps[index].place->input(steps[index].length - 1);
    };
    std::string inputs;
    while (!steps.empty()) {
        std::size_t count = 0;
        for (inputs.clear(); count < steps.size(); ++count) {
            const record_span input = input_at(count);
            if (!input.parts.empty() || inputs.size() + input.bytes.size() > batch_bytes_max) break;
            inputs += input.bytes;
        }
        process.write(inputs);
        if (count == 0) input_at(count++).write_to(process);
        for (const tree_position& each : steps.first(count)) {
            if (!repeats_output(process, each.place->output(each.length - 1))) return false;
        }
        steps = steps.subspan(count);
    }
    return true;
}

bool can_append_at(const tree_position& position) {
    const strand& place = *position.place;
    return place.parent != nullptr && !place.file && !place.is_closed &&
           position.length == place.own_exchanges.size() &&
           place.memory_bytes() < full_strand_bytes;
}

exchange::boundary append_to_strand(strand& place, const record_span& records) {
    place.records.append(records);
    return {place.records.bytes.size(), place.records.parts.size()};
}

}  // namespace

// ---- memory ----

tree_position conversation_tree::open(conversation& added) {
    // Not in close(), where the disks of the trial still refer to blocks.
    if (open_.empty()) {
        const shelf_limits& limits = keeper_->limits();
        if (has_copy_of_shelf_ || record_bytes() > setup_bytes_ + limits.process_bytes_max ||
            keeper_->discarded_file_bytes() > discarded_file_bytes_ + limits.files.bytes_max / 2)
            clear();
    }
    open_.push_back(&added);
    return {&root_, 0};
}

/// What was worth keeping is on the shelf, and comes back from there when it is needed.
void conversation_tree::clear() {
    // The chain of a large set-up is too long for recursive destructors.
    std::vector<strand*> all{&root_};
    for (std::size_t index = 0; index < all.size(); ++index) {
        for (const auto& [digest, branch] : all[index]->branches) all.push_back(branch.get());
    }
    for (; !all.empty(); all.pop_back()) all.back()->branches.clear();
    root_.junctions.clear();
    strand_bytes_ = setup_bytes_ = 0;
    discarded_file_bytes_ = keeper_->discarded_file_bytes();
    obstacles_.clear();
    if (std::exchange(has_copy_of_shelf_, false)) malloc_trim(0);
}

bool conversation_tree::has_room_for_records(std::size_t bytes, bool is_of_setup) const {
    // A trial begins below the limit of its process, and may add as much again.
    const shelf_limits& limits = keeper_->limits();
    return record_bytes() + bytes <= (is_of_setup ? limits.setup_record_bytes_max
                                                  : setup_bytes_ + 2 * limits.process_bytes_max);
}

// ---- exchanges ----

strand& conversation_tree::add_branch(const tree_position& position, std::uint64_t digest,
                                      std::unique_ptr<strand> branch) {
    branch->parent = position.place;
    branch->start = position.length;
    position.place->junctions.insert(position.length);
    strand_bytes_ += branch->memory_bytes() + (branch->file ? mapping_bytes : 0);
    return *position.place->branches.emplace(digest, std::move(branch))->second;
}

std::unique_ptr<strand> conversation_tree::read_from_shelf(std::uint64_t digest) const {
    const auto file = keeper_->get(file_key(digest));
    return file ? read_strand_file(*file->descriptor) : nullptr;
}

bool conversation_tree::follow(tree_position& position, const record_span& input) {
    strand& place = *position.place;
    if (position.length < place.exchanges().size() && place.input(position.length) == input) {
        ++position.length;
        return true;
    }
    const std::uint64_t digest = digest_after(position, input);
    strand* branch = nullptr;
    if (const auto own = place.branches.find(digest); own != place.branches.end()) {
        branch = own->second.get();
    } else if (std::unique_ptr<strand> shelved = read_from_shelf(digest)) {
        branch = &add_branch(position, digest, std::move(shelved));
    }
    if (branch == nullptr || branch->input(0) != input) return false;
    for (const shelf_key each : branch->files) keeper_->touch(each);
    position = {branch, 1};
    return true;
}

void conversation_tree::extend(tree_position& position, const record_span& input,
                               const record_span& output, const exchange& details) {
    const std::uint64_t digest = digest_after(position, input);
    if (!can_append_at(position))
        position = {&add_branch(position, digest, std::make_unique<strand>()), 0};
    strand& place = *position.place;
    const std::size_t old_bytes = place.memory_bytes();
    exchange& added = place.own_exchanges.emplace_back(details);
    added.digest = digest;
    added.input_end = append_to_strand(place, input);
    added.output_end = append_to_strand(place, output);
    strand_bytes_ += place.memory_bytes() - old_bytes;
    ++position.length;
}

void conversation_tree::shelve(const tree_position& end, bool is_of_setup) {
    constexpr std::uint64_t large_file_bytes = 8 << 20;
    std::vector<tree_position> all;
    for (tree_position each = end; each.length > each.place->shelved; each = each.previous())
        all.push_back(each);
    std::ranges::reverse(all);
    // Another process may have recorded the same beginning in the meantime.
    for (std::span<const tree_position> steps = all; !steps.empty();) {
        const shelf_key key = file_key(steps.front().digest());
        std::size_t count = steps.size();
        if (const std::unique_ptr<strand> other = read_from_shelf(steps.front().digest())) {
            const auto difference = std::ranges::mismatch(
                steps, other->exchanges(), {}, &tree_position::digest, &exchange::digest);
            count = static_cast<std::size_t>(difference.in1 - steps.begin());
            if (count == 0) return;  // the key belongs to another digest
        } else {
            const strand_file file = write_strand_file(steps);
            if (!file.descriptor) return;
            keeper_->put(key, {.descriptor = *file.descriptor, .bytes = file.bytes}, is_of_setup);
            has_copy_of_shelf_ =
                has_copy_of_shelf_ || (is_of_setup && file.bytes >= large_file_bytes);
        }
        steps.front().place->files.push_back(key);
        for (const tree_position& each : steps.first(count)) each.place->shelved = each.length;
        steps = steps.subspan(count);
    }
}

// ---- machines ----

running_machine conversation_tree::fork_at(const tree_position& position) {
    const shelf_key key = snapshot_key(position.digest());
    if (!position.last_exchange().can_freeze || !keeper_->has(key)) return {};
    keeper_->touch(key);
    // The keeper may have replaced the snapshot that this process has borrowed.
    if (const auto borrowed = snapshots_.find(key); borrowed != snapshots_.end()) {
        if (running_machine machine = borrowed->second.fork(); machine.process) return machine;
        snapshots_.erase(borrowed);
    }
    std::optional<guest_snapshot> snapshot = guest_snapshot::borrow(keeper_, key);
    if (!snapshot) return {};
    if (snapshots_.size() == borrowed_snapshots_max) snapshots_.clear();
    return snapshots_.emplace(key, std::move(*snapshot)).first->second.fork();
}

running_machine conversation_tree::revive(const tree_position& position) {
    running_machine machine;
    std::vector<tree_position> route;  // the positions after the nearest snapshot
    for (tree_position each = position; each.length != 0; each = each.previous()) {
        machine = fork_at(each);
        if (machine.process) break;
        route.push_back(each);
    }
    if (!machine.process) machine.process = guest_process::start(keeper_);
    std::ranges::reverse(route);
    const std::span steps(route);
    std::size_t last_stop = steps.size();
    while (last_stop > 0 && !steps[last_stop - 1].last_exchange().can_freeze) --last_stop;
    std::size_t done = 0;
    for (std::size_t count = 1; count <= last_stop; ++count) {
        const tree_position& step = steps[count - 1];
        machine.saving += step.last_exchange().cost;
        const bool is_crowded =
            count == last_stop &&
            machine.saving >= std::max(junction_saving_min, machine.fork_cost / fork_cost_factor) &&
            is_junction(position);
        if (!step.last_exchange().can_freeze || !(is_crowded || machine.is_worth_snapshot()))
            continue;
        if (!repeat_exchanges(*machine.process, steps.first(count).subspan(done))) return {};
        keep_snapshot(step, machine, false);
        done = count;
    }
    if (!repeat_exchanges(*machine.process, steps.subspan(done))) return {};
    return machine;
}

bool conversation_tree::has_tried_snapshot(const tree_position& position) const {
    const shelf_key key = snapshot_key(position.digest());
    return keeper_->has(key) || obstacles_.contains(key);
}

protocol::fork_obstacle conversation_tree::keep_snapshot(const tree_position& position,
                                                         running_machine& machine,
                                                         bool is_of_setup) {
    const shelf_key key = snapshot_key(position.digest());
    machine.saving = {};
    if (const auto entry = obstacles_.find(key); entry != obstacles_.end()) return entry->second;
    if (keeper_->has(key) || !machine.process) return protocol::fork_obstacle::none;
    const protocol::fork_obstacle obstacle = guest_snapshot::take(machine, key, is_of_setup);
    if (obstacle != protocol::fork_obstacle::none) obstacles_.emplace(key, obstacle);
    return obstacle;
}

bool conversation_tree::end_setup(std::span<const tree_position> ends, bool has_run) {
    constexpr std::size_t remembered_max = 1024;
    std::vector<shelf_key> keys;
    std::uint64_t digest = 0;
    std::size_t bytes = has_run ? blocks_.bytes() : 0;
    for (const tree_position& end : ends) {
        shelve(end, true);
        end.place->is_closed = true;  // so that its files have only the set-up
        digest = mix_bits(digest ^ end.digest());
        keys.push_back(snapshot_key(end.digest()));
        for (const strand* each = end.place; each != nullptr; each = each->parent) {
            keys.insert(keys.end(), each->files.begin(), each->files.end());
            bytes += each->memory_bytes();
        }
    }
    setup_bytes_ = bytes;
    keeper_->touch_setup(keys, has_run);
    if (ended_setups_.size() == remembered_max) ended_setups_.clear();
    return !ended_setups_.insert(digest).second;
}

}  // namespace partita::detail
