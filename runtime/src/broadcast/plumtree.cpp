#include <partita/runtime/plumtree.hpp>

#include <algorithm>

namespace partita {
namespace {

/// Far more than an application has topics in use at once; what a neighbour may claim beyond it is
/// a mistake, or malice.
constexpr std::size_t trees_most = 100'000;

}  // namespace

// ---- neighbours --------------------------------------------------------------------------------

void plumtree::found(node_id neighbour) {
    const auto place = std::lower_bound(neighbours_.begin(), neighbours_.end(), neighbour);
    if (place != neighbours_.end() && *place == neighbour) return;
    neighbours_.insert(place, neighbour);
    if (kept_.empty()) return;
    summary all;
    for (const auto& [at, id] : kept_) all.kept.push_back(id);
    say(neighbour, std::move(all));
}

void plumtree::lost(node_id neighbour) {
    std::erase(neighbours_, neighbour);
    for (auto& [id, tree] : trees_) std::erase(tree.lazy, neighbour);
    for (auto& [id, each] : missing_) {
        std::erase_if(each.announced, [&](const announcement& by) { return by.by == neighbour; });
    }
}

bool plumtree::is_eager(node_id neighbour, const tree_id& id) const {
    const auto known = trees_.find(id);
    if (known == trees_.end()) return true;
    const std::vector<node_id>& lazy = known->second.lazy;
    return std::find(lazy.begin(), lazy.end(), neighbour) == lazy.end();
}

void plumtree::make_eager(node_id neighbour, const tree_id& id) {
    if (const auto known = trees_.find(id); known != trees_.end())
        std::erase(known->second.lazy, neighbour);
}

void plumtree::make_lazy(node_id neighbour, const tree_id& id) {
    if (trees_.size() >= trees_most && !trees_.contains(id)) return;
    std::vector<node_id>& lazy = trees_[id].lazy;
    if (std::find(lazy.begin(), lazy.end(), neighbour) == lazy.end()) lazy.push_back(neighbour);
}

void plumtree::use(const tree_id& id, time_point now) {
    if (const auto known = trees_.find(id); known != trees_.end()) known->second.used = now;
}

/// A topic that is used again after so long floods once more. What is for all keeps its tree.
void plumtree::forget_unused_trees(time_point now) {
    std::erase_if(trees_, [&](const auto& each) {
        return each.first.topic != 0 && later(each.second.used, 10 * options_.kept_for) <= now;
    });
}

void plumtree::part_from(node_id neighbour, const tree_id& tree) {
    make_lazy(neighbour, tree);
    say(neighbour, prune{tree});
}

// ---- topics ------------------------------------------------------------------------------------

/// By this node, or by a neighbour that would get it from here.
bool plumtree::is_needed(const tree_id& tree, node_id but_by) const {
    if (tree.topic == 0 || subscribed_.contains(tree.topic)) return true;
    return std::any_of(neighbours_.begin(), neighbours_.end(),
                       [&](node_id each) { return each != but_by && is_eager(each, tree); });
}

void plumtree::subscribe(std::uint64_t topic) {
    subscribed_.insert(topic);
    for (auto at = trees_.lower_bound({topic, {}}); at != trees_.end() && at->first.topic == topic;
         ++at) {
        come_back(at->first);
    }
}

void plumtree::come_back(const tree_id& tree) {
    const auto known = trees_.find(tree);
    if (known == trees_.end() || known->second.left == node_id{}) return;
    const node_id before = std::exchange(known->second.left, node_id{});
    const bool is_there = std::binary_search(neighbours_.begin(), neighbours_.end(), before);
    for (const node_id each : neighbours_) {
        if (is_there && each != before) continue;
        make_eager(each, tree);
        say(each, graft{tree, {}});
    }
}

// ---- messages ----------------------------------------------------------------------------------

void plumtree::start(const broadcast_id& id, broadcast_content_ptr content, time_point now) {
    keep(id, {id.root, 0, std::move(content), now}, now);
    use(tree_of(id), now);
}

bool plumtree::take(node_id from, const push& handed, time_point now) {
    found(from);  // also one that has me for a neighbour, and I not it
    if (const auto known = known_.find(handed.id); known != known_.end()) {
        // What the network repeats says nothing of the tree.
        if (known->second.from == from) return false;
        part_from(from, tree_of(handed.id));
        use(tree_of(handed.id), now);
        return false;
    }
    // Of a node that stood still: maybe it was here, and is known no longer.
    if (handed.age >= 2 * options_.kept_for) return false;
    const auto expired = expired_.find({handed.id.root, handed.id.number >> 32});
    if (expired != expired_.end() && handed.id.number <= expired->second) return false;
    const tree_id tree = tree_of(handed.id);
    make_eager(from, tree);
    const message fresh{from, handed.round, handed.content, now - handed.age};
    shorten(handed.id, fresh);
    if (const auto heard = missing_.find(handed.id); heard != missing_.end())
        (void)forget_missing(heard);
    keep(handed.id, fresh, now);
    if (const auto known = trees_.find(tree); known != trees_.end()) known->second.left = {};
    if (!is_needed(tree, from)) {
        part_from(from, tree);
        if (const auto known = trees_.find(tree); known != trees_.end()) known->second.left = from;
    }
    use(tree, now);
    return true;
}

void plumtree::keep(const broadcast_id& id, const message& fresh, time_point now) {
    forget_old(now);
    if (kept_.empty()) compare_at_ = later(now, options_.compare_every);
    known_.emplace(id, fresh);
    if (fresh.content->lasts) {
        kept_.emplace(fresh.born, id);
    } else {
        forgotten_.emplace(later(now, 2 * options_.kept_for), id);
    }
    spread(id, fresh, now);
}

namespace {

std::chrono::milliseconds age_at(time_point now, time_point born) {
    return std::chrono::floor<std::chrono::milliseconds>(std::max(now - born, duration{0}));
}

}  // namespace

void plumtree::spread(const broadcast_id& id, const message& fresh, time_point now) {
    for (const node_id each : neighbours_) {
        if (each == fresh.from) continue;
        if (is_eager(each, tree_of(id))) {
            say(each, push{id, fresh.round + 1, fresh.content, age_at(now, fresh.born)});
        } else {
            say(each, i_have{id, fresh.round + 1});
        }
    }
}

/// Section 3.8 of the paper.
void plumtree::shorten(const broadcast_id& id, const message& fresh) {
    const auto heard = missing_.find(id);
    const std::uint32_t by = options_.shorter_by;
    if (by == 0 || fresh.round < by || heard == missing_.end()) return;
    for (const announcement& each : heard->second.announced) {
        if (each.by == fresh.from || each.round > fresh.round - by) continue;
        const tree_id tree = tree_of(id);
        make_eager(each.by, tree);
        say(each.by, graft{tree, {}});
        return part_from(fresh.from, tree);
    }
}

void plumtree::forget_old(time_point now) {
    while (!kept_.empty() && (kept_.size() >= options_.kept_most ||
                              later(kept_.begin()->first, options_.kept_for) <= now)) {
        const auto [born, id] = *kept_.begin();
        known_.at(id).content.reset();
        forgotten_.emplace(later(born, 5 * options_.kept_for), id);
        kept_.erase(kept_.begin());
    }
    // Others may keep it for a while yet, and tell: also one that stood still for some minutes, to
    // which what waited for it is new.
    while (!forgotten_.empty() && forgotten_.begin()->first <= now) {
        const broadcast_id& id = forgotten_.begin()->second;
        std::uint64_t& highest = expired_[{id.root, id.number >> 32}];
        highest = std::max(highest, id.number);
        known_.erase(id);
        forgotten_.erase(forgotten_.begin());
    }
}

std::optional<node_id> plumtree::way_to(node_id root) const {
    const auto behind = known_.upper_bound({root, UINT64_MAX, UINT64_MAX});
    if (behind == known_.begin()) return std::nullopt;
    const auto& [id, last] = *std::prev(behind);
    const bool there =
        id.root == root && std::binary_search(neighbours_.begin(), neighbours_.end(), last.from);
    return there ? std::optional(last.from) : std::nullopt;
}

// ---- what neighbours say -----------------------------------------------------------------------

void plumtree::hear(node_id from, const i_have& said, time_point now) {
    const auto tree = trees_.find(tree_of(said.id));
    const bool has_left = tree != trees_.end() && tree->second.left != node_id{};
    if (has_left || known_.contains(said.id)) return;
    const auto by = announced_by_.find(from);
    const bool says_much = by != announced_by_.end() && by->second >= options_.kept_most;
    if (says_much && !missing_.contains(said.id)) return;
    const auto [place, first] = missing_.try_emplace(said.id);
    missing& it = place->second;
    if (first) {
        it.first = from;
        ++announced_by_[from];
        it.due = later(now, options_.graft_after);
        it.until = later(now, options_.kept_for);
        it.pause = options_.graft_again;
    }
    const auto again = std::find_if(it.announced.begin(), it.announced.end(),
                                    [&](const announcement& each) { return each.by == from; });
    if (again == it.announced.end()) it.announced.push_back({from, said.round});
}

void plumtree::hear(node_id from, const graft& said, time_point now) {
    make_eager(from, said.tree);
    come_back(said.tree);
    if (!said.wanted) return;
    const auto known = known_.find(*said.wanted);
    if (known == known_.end() || !known->second.content) return;
    const message& kept = known->second;
    say(from, push{known->first, kept.round + 1, kept.content, age_at(now, kept.born)});
}

void plumtree::hear(node_id from, const prune& said, time_point now) {
    make_lazy(from, said.tree);
    use(said.tree, now);
}

void plumtree::hear(node_id from, const summary& said, time_point now) {
    for (const broadcast_id& each : said.kept) hear(from, i_have{each, UINT32_MAX}, now);
    std::vector<broadcast_id> theirs = said.kept;
    std::sort(theirs.begin(), theirs.end());
    for (const auto& [at, id] : kept_) {
        if (std::binary_search(theirs.begin(), theirs.end(), id)) continue;
        say(from, i_have{id, known_.at(id).round + 1});
    }
}

// ---- time --------------------------------------------------------------------------------------

/// One after the other, and then all again, ever more slowly: question or answer may be lost.
void plumtree::ask_for(const broadcast_id& id, missing& wanted, time_point now) {
    const node_id asked = wanted.announced.front().by;
    std::rotate(wanted.announced.begin(), wanted.announced.begin() + 1, wanted.announced.end());
    wanted.due = later(now, wanted.pause);
    if (++wanted.asked % wanted.announced.size() == 0)
        wanted.pause = std::min(2 * wanted.pause, options_.compare_every / 2);
    make_eager(asked, tree_of(id));
    say(asked, graft{tree_of(id), id});
}

plumtree::missing_map::iterator plumtree::forget_missing(missing_map::iterator which) {
    const auto by = announced_by_.find(which->second.first);
    if (--by->second == 0) announced_by_.erase(by);
    return missing_.erase(which);
}

void plumtree::tick(time_point now) {
    for (auto at = missing_.begin(); at != missing_.end();) {
        missing& each = at->second;
        if (each.due > now) {
            ++at;
        } else if (each.announced.empty() || each.until <= now) {
            at = forget_missing(at);  // a comparison will tell of it again
        } else {
            ask_for(at->first, each, now);
            ++at;
        }
    }
    forget_old(now);
    if (kept_.empty() || compare_at_ > now) return;
    compare_at_ = later(now, options_.compare_every);
    forget_unused_trees(now);
    if (neighbours_.empty()) return;
    // In turn, so that each hears of a message while it is kept.
    if (compared_ == node_id{}) compared_ = neighbours_[random_.below(neighbours_.size())];
    const auto next = std::upper_bound(neighbours_.begin(), neighbours_.end(), compared_);
    compared_ = next == neighbours_.end() ? neighbours_.front() : *next;
    summary all;
    for (const auto& [at, id] : kept_) all.kept.push_back(id);
    say(compared_, std::move(all));
}

std::optional<time_point> plumtree::next_due() const {
    std::optional<time_point> first;
    if (!kept_.empty()) first = compare_at_;
    for (const auto& [id, each] : missing_) first = std::min(first.value_or(each.due), each.due);
    return first;
}

}  // namespace partita
