#include "go_tests.hpp"

#include <algorithm>
#include <map>

#include "../base/heap.hpp"
#include "../host/link.hpp"
#include "../host/machine.hpp"
#include "../memory/address_space.hpp"
#include "../tasks/scheduler.hpp"
#include "../tasks/signals.hpp"
#include "go_heap.hpp"
#include "goroutines.hpp"
#include "visits.hpp"

namespace partita::guest {
namespace {

struct go_process {
    std::uint32_t number = 0;  ///< 0: its goroutines cannot be read
    protocol::go_layout layout{};
};

struct go_test_state {
    std::map<std::uint64_t, go_process> processes;  ///< by the identity of their memory
    protocol::go_layout received;
    long last_check = never;
    long check_interval = second;
};
constinit shared_state<go_test_state> go_tests;

/// Returns null unless the process is a test program whose goroutines can be read.
const go_process* described_go_process(const process& owner) {
    // Go preempts goroutines with this signal. Few other programs handle it.
    if (!has_handler(owner, SIGURG)) return nullptr;
    const auto [entry, is_new] = go_tests->processes.try_emplace(owner.memory->identity());
    const auto& ranges = owner.memory->ranges();
    const auto code = std::ranges::find_if(ranges, [](const auto& it) {
        return it.second.source && has(it.second.protection, PROT_EXEC);
    });
    if (is_new && code != ranges.end()) {
        const auto& [start, range] = *code;
        send(protocol::describe_go{as<std::uint64_t>(start), as<std::uint64_t>(range.offset),
                                   range.source->file_bytes},
             real_path(range.source->name));
        entry->second.number = as<std::uint32_t>(exchange_records_unnoticed());
        entry->second.layout = go_tests->received;
    }
    return entry->second.number == 0 ? nullptr : &entry->second;
}

bool runs_go_test(const go::goroutine& sleeper, const protocol::go_layout& layout) {
    return std::ranges::any_of(go::return_addresses_of(sleeper, layout), [&](long it) {
        return it > layout.test_runner && it < layout.test_runner_end;
    });
}

/// The tests come first.
void send_goroutines(std::vector<go::goroutine> all, const go_process& owner) {
    constexpr std::size_t sent_max = 256;
    constexpr std::size_t frames_max = 32;
    const auto others = std::stable_partition(
        all.begin(), all.end(), [&](const auto& it) { return runs_go_test(it, owner.layout); });
    for (auto it = all.begin(); it != all.end() && as<std::size_t>(it - all.begin()) < sent_max;
         ++it) {
        const std::vector<long> addresses = go::return_addresses_of(*it, owner.layout);
        std::string data = it->reason + '\0';
        data.append(as<const char*>(addresses.data()),
                    std::min(addresses.size(), frames_max) * sizeof addresses.front());
        const auto id = go::value_at<std::uint64_t>(it->address + owner.layout.goroutine_id);
        send(protocol::goroutine_wait{id, owner.number, it < others}, data);
    }
}

/// A child may be a test that only waits until it is killed, so this is the first process.
const process* first_process_of_program() {
    for (const auto& [id, each] : all_processes()) {
        if (each.job == watching().job && !each.threads.empty() && each.threads[0]->number == 1)
            return &each;
    }
    return nullptr;
}

}  // namespace

void receive_go_layout(const protocol::go_layout& layout) { go_tests->received = layout; }

void check_go_deadlock() {
    constexpr long interval_max = 64 * second;
    go_test_state& state = *go_tests;
    state.last_check = std::min(state.last_check, now());
    if (now() - state.last_check < state.check_interval) return;
    const process* const owner = first_process_of_program();
    const go_process* const program = owner == nullptr ? nullptr : described_go_process(*owner);
    if (program != nullptr && (!is_carried_here(*owner) || !go::is_at_rest(*owner))) return;
    state.last_check = now();
    state.check_interval = std::min(2 * state.check_interval, interval_max);
    // In a cluster, a test may start a server and then wait on purpose.
    if (program == nullptr || machine().hosts.size() > 1) return;
    const auto [stuck, obstacle] = go::stuck_goroutines(*owner, program->layout);
    // An unchecked deadlock still fails, when the test's time is over.
    if (obstacle != protocol::go_obstacle::none ||
        std::ranges::none_of(stuck, [&](auto& it) { return runs_go_test(it, program->layout); }))
        return;
    send_goroutines(stuck, *program);
    send(protocol::goroutines_stuck{.exits = 0});
    state.check_interval = never;
}

void check_go_leaks() {
    const process& owner = this_process();
    const go_process* const program =
        this_thread().number != 0 ? described_go_process(owner) : nullptr;
    if (program == nullptr) return;
    const auto [stuck, obstacle] = go::stuck_goroutines(owner, program->layout);
    if (stuck.empty()) return;
    send_goroutines(stuck, *program);
    if (obstacle != protocol::go_obstacle::none)
        return send(protocol::goroutines_unchecked{obstacle});
    send(protocol::goroutines_stuck{.exits = 1});
}

void report_goroutines(const process& owner) {
    if (owner.threads.empty() || !is_carried_here(owner)) return;
    const auto entry = go_tests->processes.find(owner.memory->identity());
    if (entry == go_tests->processes.end() || entry->second.number == 0) return;
    std::vector<go::goroutine> all = go::goroutines_of(owner, entry->second.layout);
    std::erase_if(all, [](const go::goroutine& it) { return it.reason.empty(); });
    send_goroutines(std::move(all), entry->second);
}

}  // namespace partita::guest
