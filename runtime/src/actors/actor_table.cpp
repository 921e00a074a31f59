#include "actors/actor_table.hpp"

#include <algorithm>

namespace partita::detail {
namespace {

template <typename Cells>
auto find_ordinal(Cells& sorted, std::uint64_t ordinal) {
    const auto it = std::ranges::lower_bound(sorted, ordinal, {}, &Cells::value_type::first);
    return it != sorted.end() && it->first == ordinal ? it : sorted.end();
}

}  // namespace

void name_table::put(std::uint64_t digest, actor_cell* actor) {
    if (many_.size() == 0) {
        for (const std::uint64_t key : {digest, std::uint64_t{0}}) {
            for (entry& each : few_) {
                if (each.digest != key) continue;
                each = {digest, actor};
                return;
            }
        }
        for (const entry& each : std::exchange(few_, {})) {
            many_.insert(each.digest).value = each.actor;
        }
    }
    many_.insert(digest).value = actor;
}

bool name_table::erase(const actor_cell& cell) {
    const std::uint64_t digest = cell.name_digest;
    if (digest == 0 || find(digest) != &cell) return false;
    if (many_.size() != 0) return many_.erase(digest);
    for (entry& each : few_) {
        if (each.digest == digest) each = {};
    }
    return true;
}

void actor_table::add(std::unique_ptr<actor_cell> cell) {
    if (young_.size() >= young_max && young_alive_ * 4 < young_.size()) promote_young();
    young_.push_back(std::move(cell));
    ++young_alive_;
}

actor_cell* actor_table::find_old(std::uint64_t ordinal) const {
    const auto it = find_ordinal(old_, ordinal);
    return it != old_.end() ? it->second.get() : nullptr;
}

fiber_cell* actor_table::running_fiber() const {
    const fiber* const running = fiber::running();
    if (running == nullptr || !running->runs_here()) return nullptr;
    fiber_cell& cell = running->actor();
    return find_spawned(cell.id) == &cell ? &cell : nullptr;  // it may be on another node
}

void actor_table::remove(std::uint64_t ordinal) {
    const std::uint64_t index = ordinal - first_;
    if (index < young_.size()) {
        young_alive_ -= young_[index] != nullptr ? 1 : 0;
        young_[index].reset();
        return;
    }
    const auto it = find_ordinal(old_, ordinal);
    if (it == old_.end() || !it->second) return;
    it->second.reset();
    --old_alive_;
    if (old_alive_ * 2 < old_.size()) {
        std::erase_if(old_, [](const old_cell& each) { return !each.second; });
    }
}

void actor_table::promote_young() {
    for (std::size_t index = 0; index < young_.size(); ++index) {
        if (!young_[index]) continue;
        old_.emplace_back(first_ + index, std::move(young_[index]));
        ++old_alive_;
    }
    first_ += young_.size();
    young_.clear();
    young_alive_ = 0;
}

void actor_table::clear() {
    old_.clear();
    for (std::unique_ptr<actor_cell>& each : young_) each.reset();
    first_ += young_.size();
    young_.clear();
    young_alive_ = old_alive_ = 0;
}

}  // namespace partita::detail
