// The real processes of a node. Exactly one has the turn; the others sleep on their futex.

#include <linux/futex.h>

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
};
constinit shared_state<carrier_table> carriers;
/// Null until the first real process has a program.
constinit carrier* own_carrier = nullptr;

void wait_for_turn() {
    while (__atomic_load_n(&own_carrier->has_turn, __ATOMIC_ACQUIRE) == 0)
        real(SYS_futex, &own_carrier->has_turn, FUTEX_WAIT, 0);
}

void give_turn(carrier& next) {
    __atomic_store_n(&next.has_turn, 1, __ATOMIC_RELEASE);
    real(SYS_futex, &next.has_turn, FUTEX_WAKE, 1);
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
    if (!fork_carrier()) return false;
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

bool is_carried_here(const thread& target) { return target.owner->carrier.get() == own_carrier; }

void pass_turn() {
    carrier& next = *this_process().carrier;
    if (retire_if_unused()) {
        if (!next.is_forked) {
            own_carrier = &next;
            next.is_forked = true;
            next.has_turn = 1;
            return;
        }
        announce_carrier_end();
        give_turn(next);
        for (;;) real(SYS_exit_group, 0);
    }
    if (!next.is_forked && fork_for(next)) return;
    own_carrier->has_turn = 0;
    give_turn(next);
    wait_for_turn();
}

}  // namespace partita::guest
