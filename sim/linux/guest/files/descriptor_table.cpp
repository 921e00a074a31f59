#include "descriptor_table.hpp"

#include <algorithm>

#include "file_tree.hpp"

namespace partita::guest {
namespace {

bool is_below_limit(int number) {
    return as<rlim_t>(number) < this_process().limits[RLIMIT_NOFILE].rlim_cur;
}

}  // namespace

descriptor_table::~descriptor_table() {
    for (entry& each : entries_) {
        if (!each.target) continue;
        release_locks(*this, *each.target);
        each.target.reset();
    }
}

descriptor_table::entry* descriptor_table::find(int number) {
    if (number < 0 || number >= end()) return nullptr;
    entry& slot = entries_[as<std::size_t>(number)];
    return slot.target ? &slot : nullptr;
}

int descriptor_table::lowest_free(int least) const {
    const auto gap = gaps_.lower_bound(least);
    return gap != gaps_.end() ? *gap : std::max(least, end());
}

void descriptor_table::put(int number, entry added) {
    GUEST_ASSERT(number >= 0 && number < descriptors_max && added.target);
    close(number);
    for (; end() <= number; entries_.emplace_back()) gaps_.insert(gaps_.end(), end());
    gaps_.erase(number);
    entries_[as<std::size_t>(number)] = std::move(added);
}

bool descriptor_table::close(int number) {
    entry* const slot = find(number);
    if (slot == nullptr) return false;
    const std::shared_ptr<description> target = std::exchange(*slot, {}).target;
    gaps_.insert(number);
    release_locks(*this, *target);
    return true;
}

result<description*> description_of(int number, bool allows_path) {
    thread& self = this_thread();
    auto& held = self.call.descriptors;
    auto it = std::ranges::find_if(held, [&](const auto& each) { return each.first == number; });
    if (it == held.end()) {
        const descriptor_table::entry* const slot = self.owner->descriptors->find(number);
        if (slot == nullptr) return -EBADF;
        it = held.emplace(held.end(), number, slot->target);
    }
    auto* const target = static_cast<description*>(it->second.get());
    if (has(target->flags, O_PATH) && !allows_path) return -EBADF;
    return target;
}

long check_free_descriptors(int count) {
    int number = -1;
    for (; count > 0; --count) number = this_process().descriptors->lowest_free(number + 1);
    return number < 0 || is_below_limit(number) ? 0 : -EMFILE;
}

long add_descriptor(std::shared_ptr<description> target, int flags, int least) {
    descriptor_table& table = *this_process().descriptors;
    const int number = table.lowest_free(least);
    if (!is_below_limit(number)) return -EMFILE;
    target->flags |= flags & O_NONBLOCK;
    table.put(number, {std::move(target), has(flags, O_CLOEXEC)});
    return number;
}

}  // namespace partita::guest
