#include "conversation_tree.hpp"

#include <algorithm>
#include <span>

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t record_bytes_max = 192 << 20;
constexpr std::size_t strand_bytes_max = 64 << 20;
constexpr std::size_t snapshots_max = 256;
constexpr std::size_t snapshot_bytes_max = std::size_t{1} << 30;

// Shares of these limits, in percent. Room is made between trials, so that a trial finds some.
constexpr std::size_t whole = 100;
constexpr std::size_t high_mark = 85;
constexpr std::size_t low_mark = 70;

/// A snapshot must save this much time. Less is enough where several trials have parted.
constexpr std::chrono::nanoseconds saving_min = 15ms;
constexpr std::chrono::nanoseconds junction_saving_min = 1ms;

std::size_t hash_of(std::string_view input) { return std::hash<std::string_view>{}(input); }

std::size_t bytes_of(const strand& place) {
    return sizeof place + place.bytes.size() + place.exchanges.size() * sizeof(exchange);
}

const exchange& last_exchange(const tree_position& position) {
    return position.place->exchanges[position.length - 1];
}

bool is_junction(const tree_position& position) {
    const auto& branches = position.place->branches;
    const auto first = branches.lower_bound({position.length, 0});
    return first != branches.end() && first->first.first == position.length;
}

/// Parents precede their branches.
std::vector<strand*> strands_from(strand& root) {
    std::vector<strand*> all{&root};
    for (std::size_t index = 0; index < all.size(); ++index) {
        for (const auto& [key, branch] : all[index]->branches) all.push_back(branch.get());
    }
    return all;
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
        if (--position.length == 0) position = {position.place->parent, position.place->key.first};
    }
    std::ranges::reverse(way.steps);
    return way;
}

/// Sends several inputs at a time, which saves most switches between the two processes. They must
/// fit into the socket's buffer, because the guest kernel does not read while it writes.
bool repeat_exchanges(guest_process& process, std::span<const tree_position> steps) {
    constexpr std::size_t batch_bytes_max = 32 << 10;
    std::string inputs;
    while (!steps.empty()) {
        std::size_t count = 0;
        for (inputs.clear(); count < steps.size(); ++count) {
            const std::string_view input = steps[count].place->input(steps[count].length - 1);
            if (count > 0 && inputs.size() + input.size() > batch_bytes_max) break;
            inputs += input;
        }
        process.write(inputs);
        for (const tree_position& each : steps.first(count)) {
            for (std::string_view rest = each.place->output(each.length - 1); !rest.empty();) {
                const std::string_view record = process.receive();
                if (!rest.starts_with(record)) return false;
                rest.remove_prefix(record.size());
            }
        }
        steps = steps.subspan(count);
    }
    return true;
}

}  // namespace

std::string_view strand::input(std::size_t index) const {
    const std::size_t begin = index == 0 ? 0 : exchanges[index - 1].output_end;
    return std::string_view(bytes).substr(begin, exchanges[index].input_end - begin);
}

std::string_view strand::output(std::size_t index) const {
    const exchange& entry = exchanges[index];
    return std::string_view(bytes).substr(entry.input_end, entry.output_end - entry.input_end);
}

tree_position conversation_tree::open() {
    ++open_;
    ++clock_;
    return {&root_, 0};
}

bool conversation_tree::follow(tree_position& position, std::string_view input) {
    strand& place = *position.place;
    if (position.length < place.exchanges.size() && place.input(position.length) == input) {
        ++position.length;
        return true;
    }
    const auto branch = place.branches.find({position.length, hash_of(input)});
    if (branch == place.branches.end() || branch->second->input(0) != input) return false;
    position = {branch->second.get(), 1};
    position.place->last_use = clock_;
    return true;
}

bool conversation_tree::extend(tree_position& position, std::string_view input,
                               std::string_view output, const exchange& details) {
    const std::size_t bytes = input.size() + output.size() + sizeof(exchange);
    if (record_bytes_ + bytes > record_bytes_max) return false;
    if (position.place == &root_ || position.length < position.place->exchanges.size()) {
        const strand::branch_key key{position.length, hash_of(input)};
        std::unique_ptr<strand>& branch = position.place->branches[key];
        if (branch) return false;
        branch = std::make_unique<strand>();
        branch->parent = position.place;
        branch->key = key;
        branch->last_use = clock_;
        record_bytes_ += sizeof(strand);
        position = {branch.get(), 0};
    } else if (position.place->bytes.size() + bytes > strand_bytes_max) {
        return false;
    }
    strand& place = *position.place;
    exchange& added = place.exchanges.emplace_back(details);
    added.input_end = place.bytes.append(input).size();
    added.output_end = place.bytes.append(output).size();
    record_bytes_ += bytes;
    ++position.length;
    return true;
}

std::unique_ptr<guest_process> conversation_tree::revive(const tree_position& position) {
    const route way = route_to(position);
    if (way.start != nullptr) way.start->last_use = clock_;
    std::unique_ptr<guest_process> process =
        way.start != nullptr ? way.start->snapshot->fork() : guest_process::start();
    const std::span steps(way.steps);
    std::size_t last_stop = steps.size();
    while (last_stop > 0 && !last_exchange(steps[last_stop - 1]).can_freeze) --last_stop;
    std::size_t done = 0;
    std::chrono::nanoseconds saving{0};
    for (std::size_t count = 1; count <= last_stop; ++count) {
        const tree_position& step = steps[count - 1];
        saving += last_exchange(step).cost;
        const bool is_crowded = count == last_stop && is_junction(position);
        if (!last_exchange(step).can_freeze ||
            saving < (is_crowded ? junction_saving_min : saving_min))
            continue;
        if (!repeat_exchanges(*process, steps.first(count).subspan(done))) return nullptr;
        keep_snapshot(step, process);
        done = count;
        saving = {};
    }
    return repeat_exchanges(*process, steps.subspan(done)) ? std::move(process) : nullptr;
}

void conversation_tree::keep_snapshot(const tree_position& position,
                                      std::unique_ptr<guest_process>& process) {
    if (!are_snapshots_within(whole) || position.place->snapshots.contains(position.length)) return;
    std::unique_ptr<guest_snapshot> snapshot = guest_snapshot::take(process);
    if (snapshot) {
        process = snapshot->fork();
        ++snapshots_;
        snapshot_bytes_ += snapshot->bytes();
    }
    position.place->snapshots[position.length] = {std::move(snapshot), clock_};
}

// ---- making room ----

bool conversation_tree::are_snapshots_within(std::size_t percent) const {
    return snapshots_ < snapshots_max * percent / whole &&
           snapshot_bytes_ < snapshot_bytes_max / whole * percent;
}

void conversation_tree::forget(const strand::kept_snapshot& entry) {
    if (!entry.snapshot) return;
    --snapshots_;
    snapshot_bytes_ -= entry.snapshot->bytes();
}

void conversation_tree::discard_snapshots(const std::vector<strand*>& strands) {
    std::multimap<std::uint64_t, tree_position> by_use;
    for (strand* const each : strands) {
        for (const auto& [length, entry] : each->snapshots)
            by_use.emplace(entry.last_use, tree_position{each, length});
    }
    for (const auto& [last_use, position] : by_use) {
        if (are_snapshots_within(low_mark)) return;
        forget(position.place->snapshots.at(position.length));
        position.place->snapshots.erase(position.length);
    }
}

void conversation_tree::discard_strands(std::vector<strand*> strands) {
    // A strand counts as used when a branch is, and follows its branches in this order.
    std::ranges::reverse(strands);
    strands.pop_back();  // the root
    for (const strand* const each : strands)
        each->parent->last_use = std::max(each->parent->last_use, each->last_use);
    std::ranges::stable_sort(strands, {}, &strand::last_use);
    for (const strand* const each : strands) {
        if (record_bytes_ < record_bytes_max / whole * low_mark) return;
        record_bytes_ -= bytes_of(*each);
        for (const auto& [length, entry] : each->snapshots) forget(entry);
        each->parent->branches.erase(strand::branch_key(each->key));
    }
}

void conversation_tree::close() {
    if (--open_ != 0) return;
    if (!are_snapshots_within(high_mark)) discard_snapshots(strands_from(root_));
    if (record_bytes_ >= record_bytes_max / whole * high_mark) discard_strands(strands_from(root_));
}

}  // namespace partita::detail
