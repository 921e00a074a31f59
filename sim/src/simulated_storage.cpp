#include "simulated_storage.hpp"

#include <algorithm>
#include <utility>

namespace partita {

void simulated_storage::write(const storage_batch& changes, envelope_ptr receipt,
                              clock_port& clock) {
    clock_ = &clock;
    disk_operation operation{disk_verb::write, {}, ++batch_count_};
    operation.awaited = false;
    ask(operation);
    const time_point now = clock.now();
    const time_point previous = under_way_.empty() ? now : under_way_.back().done;
    const time_point due = std::max(previous, later(now, batch_time + operation.delay));
    if (!operation.error && !operation.lost) {
        under_way_.push_back({due, operation.ordinal, receipt->correlation, changes});
    }
    conclude(*receipt, operation.error);
    (void)clock.start_timer(due - now, std::move(receipt));
}

/// Without changes there is nothing to lose, and no site.
void simulated_storage::sync() {
    if (!dirty_) return;
    disk_operation operation{disk_verb::sync, {}, ++sync_count_};
    operation.of_storage = true;
    ask(operation);
    if (watcher_ == nullptr) return;  // the node crashed first
    durable_ = written_;
    dirty_ = false;
}

void simulated_storage::finish(const envelope& receipt) {
    finish_due();
    const auto matches_receipt = [&receipt](const batch_under_way& each) {
        return each.correlation == receipt.correlation;
    };
    if (under_way_.empty() || !matches_receipt(under_way_.front())) return;
    disk_operation operation{disk_verb::sync, {}, under_way_.front().ordinal};
    operation.awaited = false;
    ask(operation);
    // If the node crashed, the pending batches now belong to its new disk.
    if (watcher_ != nullptr) finish_first();
}

void simulated_storage::finish_first() const {
    for (const auto& [key, value] : under_way_.front().changes) {
        for (entries* const each : {&written_, &durable_}) {
            value ? (void)each->insert_or_assign(key, *value) : (void)each->erase(key);
        }
    }
    under_way_.erase(under_way_.begin());
}

std::unique_ptr<simulated_storage> simulated_storage::after_crash() {
    finish_due();
    auto survivor = std::make_unique<simulated_storage>(*this);
    watcher_ = nullptr;
    if (files_) files_->abandon();
    // Batches become durable in order: if one survives, so do all earlier ones.
    while (!survivor->under_way_.empty()) {
        disk_operation operation{disk_verb::write, {}, survivor->under_way_.back().ordinal};
        operation.unsynced = true;
        survivor->ask(operation);
        if (operation.kept) break;
        survivor->under_way_.pop_back();
    }
    while (!survivor->under_way_.empty()) survivor->finish_first();
    survivor->written_ = survivor->durable_;
    survivor->dirty_ = false;
    if (survivor->files_) survivor->files_->lose_unsynced();
    return survivor;
}

}  // namespace partita
