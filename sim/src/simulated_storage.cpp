#include "simulated_storage.hpp"

#include <algorithm>
#include <utility>

namespace partita {

void simulated_storage::write(const storage_batch& changes, envelope_ptr receipt,
                              clock_port& clock) {
    clock_ = &clock;
    disk_operation operation{disk_verb::write, {}, ++batch_count_};
    operation.awaited = false;
    notify_watcher(operation);
    const time_point now = clock.now();
    const time_point previous = pending_.empty() ? now : pending_.back().due;
    const time_point due = std::max(previous, later(now, batch_time + operation.delay));
    if (!operation.error && !operation.lost) {
        pending_.push_back({due, operation.ordinal, receipt->correlation, changes});
    }
    conclude(*receipt, operation.error);
    (void)clock.start_timer(due - now, std::move(receipt));
}

std::optional<std::string> simulated_storage::exchange(const std::string& key,
                                                       std::optional<std::string> value) const {
    const auto entry = written_.lower_bound(key);
    if (entry == written_.end() || entry->first != key) {
        if (value) written_.emplace_hint(entry, key, std::move(*value));
        return std::nullopt;
    }
    if (value) return std::exchange(entry->second, std::move(*value));
    return std::move(written_.extract(entry).mapped());
}

void simulated_storage::change(std::string_view key, std::optional<std::string> value) {
    finish_due();
    std::string name(key);
    std::optional<std::string> previous = exchange(name, std::move(value));
    replaced_.try_emplace(std::move(name), std::move(previous));
    dirty_ = true;
}

/// Without changes there is nothing to lose, and no site.
void simulated_storage::sync() {
    if (!dirty_) return;
    disk_operation operation{disk_verb::sync, {}, ++sync_count_};
    operation.of_storage = true;
    notify_watcher(operation);
    if (watcher_ == nullptr) return;  // the node crashed first
    replaced_.clear();
    dirty_ = false;
}

void simulated_storage::postpone(const envelope& receipt) {
    const auto batch =
        std::ranges::find(pending_, receipt.correlation, &pending_batch::correlation);
    if (batch != pending_.end()) batch->is_postponed = true;
}

void simulated_storage::finish(const envelope& receipt) {
    finish_due();
    if (pending_.empty() || pending_.front().correlation != receipt.correlation) return;
    disk_operation operation{disk_verb::sync, {}, pending_.front().ordinal};
    operation.awaited = false;
    notify_watcher(operation);
    // If the node crashed, the pending batches now belong to its new disk.
    if (watcher_ != nullptr) finish_first();
}

void simulated_storage::finish_first() const {
    for (const auto& [key, value] : pending_.front().changes) {
        exchange(key, value);
        replaced_.erase(key);
    }
    pending_.pop_front();
}

std::unique_ptr<simulated_storage> simulated_storage::after_crash() {
    finish_due();
    auto survivor = std::make_unique<simulated_storage>(*this);
    watcher_ = nullptr;
    if (!files_.empty()) files_.front().volume().abandon();
    // Batches become durable in order: if one survives, so do all earlier ones.
    while (!survivor->pending_.empty()) {
        disk_operation operation{disk_verb::write, {}, survivor->pending_.back().ordinal};
        operation.unsynced = true;
        survivor->notify_watcher(operation);
        if (operation.kept) break;
        survivor->pending_.pop_back();
    }
    while (!survivor->pending_.empty()) survivor->finish_first();
    for (auto& [key, value] : std::exchange(survivor->replaced_, {}))
        survivor->exchange(key, std::move(value));
    survivor->dirty_ = false;
    if (!survivor->files_.empty()) survivor->files_.front().volume().lose_unsynced();
    return survivor;
}

}  // namespace partita
