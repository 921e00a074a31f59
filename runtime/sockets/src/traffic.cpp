#include "traffic.hpp"

#include <utility>

namespace partita::detail {

void lane_gauges::add(const lane_key& lane, const std::atomic<std::uint64_t>& weight) {
    const std::lock_guard guard(mutex_);
    weights_[lane] = &weight;
}

void lane_gauges::remove(const lane_key& lane) {
    const std::lock_guard guard(mutex_);
    weights_.erase(lane);
}

std::uint64_t lane_gauges::weight_in(const lane_key& lane) const {
    const std::lock_guard guard(mutex_);
    const auto it = weights_.find(lane);
    return it == weights_.end() ? 0 : it->second->load(std::memory_order_relaxed);
}

bool loss_ledger::add(std::string_view reason, const std::string& subject, std::uint64_t count) {
    const std::lock_guard guard(mutex_);
    auto it = entries_.find(reason);
    if (it == entries_.end()) it = entries_.emplace(reason, entry{}).first;
    entry& losses = it->second;
    if (losses.unreported == 0) losses.subject = subject;
    losses.has_other_subjects = losses.has_other_subjects || losses.subject != subject;
    losses.total += count;
    losses.unreported += count;
    return !std::exchange(has_unreported_, true);
}

std::vector<std::string> loss_ledger::take_lines() {
    const std::lock_guard guard(mutex_);
    has_unreported_ = false;
    std::vector<std::string> lines;
    for (auto& [reason, losses] : entries_) {
        const std::uint64_t count = std::exchange(losses.unreported, 0);
        if (count == 0) continue;
        lines.push_back("dropped " + std::to_string(count) +
                        (count == 1 ? " message (" : " messages (") + reason +
                        "): " + losses.subject +
                        (std::exchange(losses.has_other_subjects, false) ? ", and others" : ""));
    }
    return lines;
}

std::map<std::string, std::uint64_t> loss_ledger::totals() const {
    const std::lock_guard guard(mutex_);
    std::map<std::string, std::uint64_t> result;
    for (const auto& [reason, losses] : entries_) result[reason] = losses.total;
    return result;
}

}  // namespace partita::detail
