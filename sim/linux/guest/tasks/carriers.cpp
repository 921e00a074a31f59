// The real processes of a node. Exactly one has the turn; the others sleep on their futex.

#include <linux/futex.h>
#include <sys/resource.h>

#include <algorithm>

#include "../base/heap.hpp"
#include "../host/link.hpp"
#include "scheduler.hpp"

namespace partita::guest {
namespace {

struct carrier_table {
    /// A carrier that only this list refers to is retired: no process uses it.
    std::vector<std::shared_ptr<carrier>> all;
    carrier* promised_copy = nullptr;
    // While a snapshot forks:
    long heap_copy = -1;
    void (*prepare_fork)() = nullptr;
    protocol::forked_process last_fork;
};
constinit shared_state<carrier_table> carriers;
/// Null until the first real process has a program.
constinit carrier* own_carrier = nullptr;

int order_of(const carrier& target) { return __atomic_load_n(&target.order, __ATOMIC_ACQUIRE); }

void give_order(carrier& target, int order) {
    __atomic_store_n(&target.order, order, __ATOMIC_RELEASE);
    real(SYS_futex, &target.order, FUTEX_WAKE, 1);
}

/// A process has copied or loaded a page at each of its faults. It shares the others.
long own_memory_bytes() {
    constexpr long bytes_per_unit = 1024;
    rusage usage{};
    real(SYS_getrusage, RUSAGE_SELF, &usage);
    return std::min(usage.ru_minflt * page_bytes, usage.ru_maxrss * bytes_per_unit);
}

/// Forks this real process of a snapshot. Returns true in the child.
bool fork_frozen_process() {
    const bool has_peers = carriers->heap_copy >= 0;
    if (has_peers) offer_heap(carriers->heap_copy);
    const long child = fork_real_process(has_peers);
    if (has_peers) settle_heap(child == 0);
    if (child == 0) return true;
    carriers->last_fork = {as<std::int32_t>(real(SYS_getpid)), as<std::int32_t>(child),
                           own_memory_bytes()};
    return false;
}

void wait_for_turn() {
    bool is_fork = false;
    for (int order = order_of(*own_carrier); order != carrier::has_turn;
         order = order_of(*own_carrier)) {
        if (order == carrier::waits) {
            real(SYS_futex, &own_carrier->order, FUTEX_WAIT, carrier::waits);
        } else if (fork_frozen_process()) {
            is_fork = true;
        } else {
            give_order(*own_carrier, carrier::waits);
        }
    }
    // NOLINTNEXTLINE(clang-analyzer-core.CallAndMessage): set before the order to fork
    if (is_fork) carriers->prepare_fork();
}

bool is_other_process(const std::shared_ptr<carrier>& each) {
    return each->is_forked && each.get() != own_carrier;
}

/// If this real process carries nothing, forgets its carrier and returns true.
bool retire_if_unused() {
    if (own_carrier == nullptr) return true;
    const auto own =
        std::ranges::find_if(carriers->all, [](const auto& it) { return it.get() == own_carrier; });
    if (own->use_count() > 1) return false;
    carriers->all.erase(own);
    own_carrier = nullptr;
    return true;
}

/// Returns true in the new real process, once that has the turn.
bool fork_for(carrier& target) {
    target.is_forked = true;
    share_heap(true);
    if (fork_real_process(true) != 0) return false;
    own_carrier = &target;
    wait_for_turn();
    return true;
}

}  // namespace

std::shared_ptr<carrier> new_carrier(bool copies_memory) {
    std::shared_ptr<carrier> added = carriers->all.emplace_back(std::make_shared<carrier>());
    if (copies_memory) carriers->promised_copy = added.get();
    return added;
}

void complete_fork() {
    if (carrier* const copy = std::exchange(carriers->promised_copy, nullptr)) fork_for(*copy);
}

bool is_carried_here(const process& target) { return target.carrier.get() == own_carrier; }

void pass_turn() {
    carrier& next = *this_process().carrier;
    if (retire_if_unused()) {
        if (!next.is_forked) {
            own_carrier = &next;
            next.is_forked = true;
            next.order = carrier::has_turn;
            return;
        }
        announce_carrier_end();
        give_order(next, carrier::has_turn);
        for (;;) real(SYS_exit_group, 0);
    }
    if (!next.is_forked && fork_for(next)) return;
    own_carrier->order = carrier::waits;
    give_order(next, carrier::has_turn);
    wait_for_turn();
}

bool has_other_carriers() { return std::ranges::any_of(carriers->all, is_other_process); }

std::vector<protocol::forked_process> fork_all_carriers(void (*prepare)()) {
    carriers->prepare_fork = prepare;
    carriers->heap_copy = -1;
    if (has_other_carriers()) {
        carriers->heap_copy = copy_heap();
    } else {
        share_heap(false);
    }
    if (fork_frozen_process()) return {};
    std::vector<protocol::forked_process> forks{carriers->last_fork};
    for (const std::shared_ptr<carrier>& each : carriers->all) {
        if (!is_other_process(each)) continue;
        give_order(*each, carrier::must_fork);
        while (order_of(*each) == carrier::must_fork)
            real(SYS_futex, &each->order, FUTEX_WAIT, carrier::must_fork);
        forks.push_back(carriers->last_fork);
    }
    if (carriers->heap_copy >= 0) real(SYS_close, carriers->heap_copy);
    return forks;
}

}  // namespace partita::guest
