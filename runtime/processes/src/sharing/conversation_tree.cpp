#include "conversation_tree.hpp"

#include <algorithm>
#include <span>

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

/// Strands are pinned and discarded as a whole, so a long conversation has many.
constexpr std::size_t full_strand_bytes = 1 << 20;

/// A snapshot must save this much time. Less is enough where several trials have parted.
constexpr std::chrono::nanoseconds saving_min = 15ms;
constexpr std::chrono::nanoseconds junction_saving_min = 1ms;
/// A fork costs about this many times the call itself, as it later copies pages and frees them.
constexpr int fork_cost_factor = 6;

bool is_junction(const tree_position& position) {
    const auto& branches = position.place->branches;
    const auto first = branches.lower_bound({position.length, 0});
    return first != branches.end() && first->first.first == position.length;
}

/// The nearest snapshot, and the positions after each later exchange.
struct route {
    strand::kept_snapshot* start = nullptr;  ///< null: the boot
    std::vector<tree_position> steps;
};

route route_to(tree_position position) {
    route way;
    while (position.place->parent != nullptr) {
        const auto it = position.place->snapshots.find(position.length);
        if (it != position.place->snapshots.end() && it->second.snapshot &&
            it->second.snapshot->can_fork()) {
            way.start = &it->second;
            break;
        }
        way.steps.push_back(position);
        if (--position.length == 0) position = position.in_parent();
    }
    std::ranges::reverse(way.steps);
    return way;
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
    return place.parent != nullptr && position.length == place.exchanges.size() &&
           !place.is_pinned && place.memory_bytes() + place.data_bytes < full_strand_bytes;
}

exchange::boundary append_to_strand(strand& place, const record_span& records) {
    place.records.append(records);
    for (const block_part& each : records.parts) place.data_bytes += each.bytes.size();
    return {place.records.bytes.size(), place.records.parts.size()};
}

running_machine fork_of(guest_snapshot& snapshot) {
    running_machine machine{.process = snapshot.fork()};
    machine.fork_cost = snapshot.fork_time() * fork_cost_factor;
    return machine;
}

}  // namespace

bool running_machine::is_worth_snapshot() const {
    return saving >= std::max(saving_min, fork_cost);
}

std::size_t hash_of_input(const record_span& input) {
    return std::hash<std::string_view>{}(input.bytes);
}

tree_position conversation_tree::open(conversation& added) {
    // Not in close(), where the disks of the trial still refer to blocks.
    if (open_.empty()) memory_.make_room();
    open_.push_back(&added);
    ++clock_;
    return {&memory_.root(), 0};
}

bool conversation_tree::follow(tree_position& position, const record_span& input) {
    strand& place = *position.place;
    if (position.length < place.exchanges.size() && place.input(position.length) == input) {
        ++position.length;
        return true;
    }
    const auto [first, last] = place.branches.equal_range({position.length, hash_of_input(input)});
    const auto branch =
        std::find_if(first, last, [&](const auto& it) { return it.second->input(0) == input; });
    if (branch == last) return false;
    position = {branch->second.get(), 1};
    position.place->last_use = clock_;
    return true;
}

void conversation_tree::extend(tree_position& position, const record_span& input,
                               const record_span& output, const exchange& details) {
    if (!can_append_at(position)) {
        const strand::branch_key key{position.length, hash_of_input(input)};
        strand& branch = *position.place->branches.emplace(key, std::make_unique<strand>())->second;
        branch.parent = position.place;
        branch.key = key;
        branch.last_use = clock_;
        memory_.add_records(branch.memory_bytes());
        position = {&branch, 0};
    }
    strand& place = *position.place;
    const std::size_t old_bytes = place.memory_bytes();
    exchange& added = place.exchanges.emplace_back(details);
    added.input_end = append_to_strand(place, input);
    added.output_end = append_to_strand(place, output);
    memory_.add_records(place.memory_bytes() - old_bytes);
    ++position.length;
}

running_machine conversation_tree::revive(const tree_position& position) {
    const route way = route_to(position);
    if (way.start != nullptr) way.start->last_use = clock_;
    running_machine machine = way.start != nullptr ? fork_of(*way.start->snapshot)
                                                   : running_machine{guest_process::start()};
    const std::span steps(way.steps);
    std::size_t last_stop = steps.size();
    while (last_stop > 0 && !steps[last_stop - 1].last_exchange().can_freeze) --last_stop;
    std::size_t done = 0;
    for (std::size_t count = 1; count <= last_stop; ++count) {
        const tree_position& step = steps[count - 1];
        machine.saving += step.last_exchange().cost;
        const bool is_crowded =
            count == last_stop && is_junction(position) &&
            machine.saving >= std::max(junction_saving_min, machine.fork_cost / fork_cost_factor);
        if (!step.last_exchange().can_freeze || !(is_crowded || machine.is_worth_snapshot()) ||
            !memory_.has_room_for_snapshot())
            continue;
        if (!repeat_exchanges(*machine.process, steps.first(count).subspan(done))) return {};
        keep_snapshot(step, machine);
        done = count;
    }
    if (!repeat_exchanges(*machine.process, steps.subspan(done))) return {};
    return machine;
}

strand::kept_snapshot& conversation_tree::keep_snapshot(const tree_position& position,
                                                        running_machine& machine) {
    const auto [it, is_new] = position.place->snapshots.try_emplace(position.length);
    strand::kept_snapshot& entry = it->second;
    entry.last_use = clock_;
    machine.saving = {};
    if (!is_new) return entry;
    std::unique_ptr<guest_snapshot> snapshot =
        guest_snapshot::take(machine.process, entry.obstacle);
    if (!snapshot) return entry;
    machine = fork_of(*snapshot);
    memory_.add_snapshot(*snapshot);
    entry.snapshot = std::move(snapshot);
    return entry;
}

}  // namespace partita::detail
