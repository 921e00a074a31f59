#include <partita/runtime/plumtree.hpp>

#include <algorithm>

#include "containers.hpp"

namespace partita {
namespace {

/// Far above the number of topics in real use. Bounds the damage of a faulty or malicious peer.
constexpr std::size_t trees_max = 100'000;

std::chrono::milliseconds age_at(time_point now, time_point sent_at) {
    return std::chrono::floor<std::chrono::milliseconds>(std::max(now - sent_at, duration{0}));
}

/// Lists the ids in a set of (time, id).
template <typename Retained>
summary summary_of(const Retained& retained) {
    summary result;
    for (const auto& [time, id] : retained) result.kept.push_back(id);
    return result;
}

}  // namespace

// ---- neighbours --------------------------------------------------------------------------------

void plumtree::found(node_id neighbour) {
    const bool is_new = detail::set_listed(neighbours_, neighbour, true);
    if (is_new && !retained_.empty()) emit(neighbour, summary_of(retained_));
}

void plumtree::lost(node_id neighbour) {
    std::erase(neighbours_, neighbour);
    for (auto& [id, tree] : trees_) std::erase(tree.lazy, neighbour);
    for (auto& [id, each] : missing_) {
        std::erase_if(each.announced,
                      [&](const announcement& item) { return item.sender == neighbour; });
    }
}

bool plumtree::is_eager(node_id neighbour, const tree_id& id) const {
    const auto it = trees_.find(id);
    return it == trees_.end() || !detail::contains(it->second.lazy, neighbour);
}

void plumtree::make_eager(node_id neighbour, const tree_id& id) {
    if (const auto it = trees_.find(id); it != trees_.end()) std::erase(it->second.lazy, neighbour);
}

void plumtree::make_lazy(node_id neighbour, const tree_id& id) {
    if (trees_.size() >= trees_max && !trees_.contains(id)) return;
    std::vector<node_id>& lazy = trees_[id].lazy;
    if (!detail::contains(lazy, neighbour)) lazy.push_back(neighbour);
}

void plumtree::touch(const tree_id& id, time_point now) {
    if (const auto it = trees_.find(id); it != trees_.end()) it->second.used = now;
}

/// An expired topic floods once when it is used again. Trees without a topic never expire.
void plumtree::forget_unused_trees(time_point now) {
    std::erase_if(trees_, [&](const auto& each) {
        return each.first.topic != 0 && later(each.second.used, 10 * options_.kept_for) <= now;
    });
}

void plumtree::prune_link(node_id neighbour, const tree_id& tree) {
    make_lazy(neighbour, tree);
    emit(neighbour, prune{tree});
}

// ---- topics ------------------------------------------------------------------------------------

/// Whether this node subscribes, or has an eager neighbour other than `except`.
bool plumtree::is_needed(const tree_id& tree, node_id except) const {
    if (tree.topic == 0 || subscribed_.contains(tree.topic)) return true;
    return std::ranges::any_of(
        neighbours_, [&](node_id each) { return each != except && is_eager(each, tree); });
}

void plumtree::subscribe(std::uint64_t topic) {
    subscribed_.insert(topic);
    for (auto it = trees_.lower_bound({topic, {}}); it != trees_.end() && it->first.topic == topic;
         ++it) {
        rejoin(it->first);
    }
}

void plumtree::rejoin(const tree_id& tree) {
    const auto it = trees_.find(tree);
    if (it == trees_.end() || it->second.former_parent == node_id{}) return;
    const node_id parent = std::exchange(it->second.former_parent, node_id{});
    const bool has_parent = std::ranges::binary_search(neighbours_, parent);
    for (const node_id each : neighbours_) {
        if (has_parent && each != parent) continue;
        make_eager(each, tree);
        emit(each, graft{tree, {}});
    }
}

// ---- messages ----------------------------------------------------------------------------------

void plumtree::start(const broadcast_id& id, broadcast_content_ptr content, time_point now) {
    store(id, {id.root, 0, std::move(content), now}, now);
    touch(tree_of(id), now);
}

bool plumtree::take(node_id sender, const push& body, time_point now) {
    found(sender);  // it may be a one-sided neighbour
    if (const auto it = messages_.find(body.id); it != messages_.end()) {
        // A network duplicate does not indicate a redundant link.
        if (it->second.from == sender) return false;
        prune_link(sender, tree_of(body.id));
        touch(tree_of(body.id), now);
        return false;
    }
    // Too old, as after a pause: it may have been delivered and forgotten.
    if (body.age >= 2 * options_.kept_for) return false;
    const auto expired = expired_.find({body.id.root, body.id.number >> 32});
    if (expired != expired_.end() && body.id.number <= expired->second) return false;
    const tree_id tree = tree_of(body.id);
    make_eager(sender, tree);
    const message entry{sender, body.round, body.content, now - body.age};
    shorten_path(body.id, entry);
    if (const auto it = missing_.find(body.id); it != missing_.end()) forget_missing(it);
    store(body.id, entry, now);
    if (const auto it = trees_.find(tree); it != trees_.end()) it->second.former_parent = {};
    if (!is_needed(tree, sender)) {
        prune_link(sender, tree);
        if (const auto it = trees_.find(tree); it != trees_.end())
            it->second.former_parent = sender;
    }
    touch(tree, now);
    return true;
}

void plumtree::store(const broadcast_id& id, const message& entry, time_point now) {
    forget_old(now);
    if (retained_.empty()) compare_at_ = later(now, options_.compare_every);
    messages_.emplace(id, entry);
    if (entry.content->lasts) {
        retained_.emplace(entry.created, id);
    } else {
        forgotten_.emplace(later(now, 2 * options_.kept_for), id);
    }
    forward(id, entry, now);
}

void plumtree::forward(const broadcast_id& id, const message& entry, time_point now) {
    for (const node_id each : neighbours_) {
        if (each == entry.from) continue;
        if (is_eager(each, tree_of(id))) {
            emit(each, push{id, entry.round + 1, entry.content, age_at(now, entry.created)});
        } else {
            emit(each, i_have{id, entry.round + 1});
        }
    }
}

/// Section 3.8 of the paper.
void plumtree::shorten_path(const broadcast_id& id, const message& entry) {
    const auto it = missing_.find(id);
    const std::uint32_t saving = options_.shorter_by;
    if (saving == 0 || entry.round < saving || it == missing_.end()) return;
    for (const announcement& each : it->second.announced) {
        if (each.sender == entry.from || each.round > entry.round - saving) continue;
        const tree_id tree = tree_of(id);
        make_eager(each.sender, tree);
        emit(each.sender, graft{tree, {}});
        return prune_link(entry.from, tree);
    }
}

void plumtree::forget_old(time_point now) {
    while (!retained_.empty() && (retained_.size() >= options_.kept_most ||
                                  later(retained_.begin()->first, options_.kept_for) <= now)) {
        const auto [sent_at, id] = *retained_.begin();
        messages_.at(id).content.reset();
        forgotten_.emplace(later(sent_at, 5 * options_.kept_for), id);
        retained_.erase(retained_.begin());
    }
    // Ids outlive their content, because peers may still announce it, especially one that was
    // paused for minutes.
    while (!forgotten_.empty() && forgotten_.begin()->first <= now) {
        const broadcast_id& id = forgotten_.begin()->second;
        std::uint64_t& highest = expired_[{id.root, id.number >> 32}];
        highest = std::max(highest, id.number);
        messages_.erase(id);
        forgotten_.erase(forgotten_.begin());
    }
}

std::optional<node_id> plumtree::way_to(node_id root) const {
    const auto next = messages_.upper_bound({root, UINT64_MAX, UINT64_MAX});
    if (next == messages_.begin()) return std::nullopt;
    const auto& [id, last] = *std::prev(next);
    const bool is_neighbour = id.root == root && std::ranges::binary_search(neighbours_, last.from);
    return is_neighbour ? std::optional(last.from) : std::nullopt;
}

// ---- control messages --------------------------------------------------------------------------

void plumtree::hear(node_id sender, const i_have& body, time_point now) {
    const auto tree = trees_.find(tree_of(body.id));
    const bool has_left = tree != trees_.end() && tree->second.former_parent != node_id{};
    if (has_left || messages_.contains(body.id)) return;
    const auto count = announced_by_.find(sender);
    const bool over_limit = count != announced_by_.end() && count->second >= options_.kept_most;
    if (over_limit && !missing_.contains(body.id)) return;
    const auto [slot, first] = missing_.try_emplace(body.id);
    missing& entry = slot->second;
    if (first) {
        entry.first = sender;
        ++announced_by_[sender];
        entry.due = later(now, options_.graft_after);
        entry.until = later(now, options_.kept_for);
        entry.pause = options_.graft_again;
    }
    if (!detail::contains(entry.announced, sender, &announcement::sender))
        entry.announced.push_back({sender, body.round});
}

void plumtree::hear(node_id sender, const graft& body, time_point now) {
    make_eager(sender, body.tree);
    rejoin(body.tree);
    if (!body.wanted) return;
    const auto it = messages_.find(*body.wanted);
    if (it == messages_.end() || !it->second.content) return;
    const message& entry = it->second;
    emit(sender, push{it->first, entry.round + 1, entry.content, age_at(now, entry.created)});
}

void plumtree::hear(node_id sender, const prune& body, time_point now) {
    make_lazy(sender, body.tree);
    touch(body.tree, now);
}

void plumtree::hear(node_id sender, const summary& body, time_point now) {
    for (const broadcast_id& each : body.kept) hear(sender, i_have{each, UINT32_MAX}, now);
    std::vector<broadcast_id> remote = body.kept;
    std::ranges::sort(remote);
    for (const auto& [time, id] : retained_) {
        if (std::ranges::binary_search(remote, id)) continue;
        emit(sender, i_have{id, messages_.at(id).round + 1});
    }
}

// ---- time --------------------------------------------------------------------------------------

/// Asks the announcers in turn, with back-off, because a request or reply may be lost.
void plumtree::request(const broadcast_id& id, missing& entry, time_point now) {
    const node_id peer = entry.announced.front().sender;
    std::rotate(entry.announced.begin(), entry.announced.begin() + 1, entry.announced.end());
    entry.due = later(now, entry.pause);
    if (++entry.requests % entry.announced.size() == 0)
        entry.pause = std::min(2 * entry.pause, options_.compare_every / 2);
    make_eager(peer, tree_of(id));
    emit(peer, graft{tree_of(id), id});
}

plumtree::missing_map::iterator plumtree::forget_missing(missing_map::iterator slot) {
    const auto count = announced_by_.find(slot->second.first);
    if (--count->second == 0) announced_by_.erase(count);
    return missing_.erase(slot);
}

void plumtree::tick(time_point now) {
    for (auto it = missing_.begin(); it != missing_.end();) {
        missing& each = it->second;
        if (each.due > now) {
            ++it;
        } else if (each.announced.empty() || each.until <= now) {
            it = forget_missing(it);  // a later summary will announce it again
        } else {
            request(it->first, each, now);
            ++it;
        }
    }
    forget_old(now);
    if (retained_.empty() || compare_at_ > now) return;
    compare_at_ = later(now, options_.compare_every);
    forget_unused_trees(now);
    if (neighbours_.empty()) return;
    // Round-robin, so that each neighbour gets a summary while a message is retained.
    if (last_compared_ == node_id{})
        last_compared_ = neighbours_[random_.below(neighbours_.size())];
    const auto next = std::ranges::upper_bound(neighbours_, last_compared_);
    last_compared_ = next == neighbours_.end() ? neighbours_.front() : *next;
    emit(last_compared_, summary_of(retained_));
}

std::optional<time_point> plumtree::next_due() const {
    std::optional<time_point> first;
    if (!retained_.empty()) first = compare_at_;
    for (const auto& [id, each] : missing_) first = std::min(first.value_or(each.due), each.due);
    return first;
}

}  // namespace partita
