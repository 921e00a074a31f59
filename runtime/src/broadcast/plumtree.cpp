#include <partita/runtime/plumtree.hpp>

#include <algorithm>

#include "broadcast/plumtree_stream.hpp"
#include "containers.hpp"

namespace partita {

using detail::at_position;
using detail::position_of;
using detail::position_range;
using detail::position_set;

plumtree::plumtree(const broadcast_options& options, std::uint64_t seed, const queue_limits& limits)
    : options_(options), limits_(limits), random_(seed) {}
plumtree::plumtree(plumtree&&) noexcept = default;
plumtree& plumtree::operator=(plumtree&&) noexcept = default;
plumtree::~plumtree() = default;

// ---- neighbours --------------------------------------------------------------------------------

void plumtree::found(node_id neighbour) {
    const bool is_new = detail::set_listed(neighbours_, neighbour, true);
    if (is_new && !holding_.empty()) emit(neighbour, summarize());
}

void plumtree::lost(node_id neighbour) {
    std::erase(neighbours_, neighbour);
    for (auto& [id, tree] : trees_) std::erase(tree.lazy, neighbour);
    for (auto& [id, each] : streams_) {
        std::erase_if(each->announcers,
                      [&](const stream::announcer& other) { return other.id == neighbour; });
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
    std::vector<node_id>& lazy = trees_[id].lazy;
    if (!detail::contains(lazy, neighbour)) lazy.push_back(neighbour);
}

void plumtree::touch(const tree_id& id, time_point now) {
    if (const auto it = trees_.find(id); it != trees_.end()) it->second.used = now;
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

void plumtree::subscribe(std::uint64_t topic, time_point now) {
    if (!subscribed_.insert(topic).second) return;
    for (auto it = streams_.lower_bound({{}, 0, topic});
         it != streams_.end() && it->first.topic == topic; ++it) {
        stream& each = *it->second;
        each.accounted_end = 0;
        if (!each.announcers.empty() && !each.due) set_due(each, later(now, options_.graft_after));
    }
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

plumtree::stream& plumtree::stream_of(const broadcast_id& id, time_point now) {
    const broadcast_id key = at_position(id, 0);
    std::unique_ptr<stream>& slot = streams_[key];
    if (!slot) slot = std::make_unique<stream>(stream{.id = key});
    slot->used = now;
    return *slot;
}

void plumtree::start(const broadcast_id& id, broadcast_content_ptr content, time_point now) {
    store(stream_of(id, now), id, {id.root, 0, std::move(content), now}, now);
    touch(tree_of(id), now);
    forget_old(now);
}

void plumtree::on_duplicate(node_id sender, const stream& source, const broadcast_id& id) {
    const tree_id tree = tree_of(id);
    if (const auto first = source.messages.find(position_of(id)); first != source.messages.end()) {
        // A network duplicate does not indicate a redundant link.
        if (first->second.from == sender) return;
        // The first copy was on its way when its link was pruned, so this link is the only one.
        const bool is_only = !is_eager(first->second.from, tree) && is_eager(sender, tree);
        if (options_.tree_each_root && is_only) return;
    }
    prune_link(sender, tree);
}

bool plumtree::take(node_id sender, const push& body, time_point now) {
    found(sender);  // it may be a one-sided neighbour
    const tree_id tree = tree_of(body.id);
    stream& source = stream_of(body.id, now);
    if (boost::icl::contains(source.arrivals, position_of(body.id))) {
        on_duplicate(sender, source, body.id);
        touch(tree, now);
        return false;
    }
    // Too old, as after a pause: an earlier incarnation may have delivered it long ago.
    if (body.age >= 2 * options_.kept_for && source.pinned_until <= now) return false;
    // In a burst, each of two links brings some messages first. Following them would prune both.
    const bool is_pruned = options_.tree_each_root && !is_eager(sender, tree);
    if (is_pruned) {
        emit(sender, prune{tree});
    } else {
        make_eager(sender, tree);
    }
    const message entry{sender, body.round, body.content, now - body.age};
    shorten_path(source, body.id, entry);
    on_arrival(source, body.id, now);
    store(source, body.id, entry, now);
    if (const auto it = trees_.find(tree); !is_pruned && it != trees_.end())
        it->second.former_parent = {};
    if (!is_pruned && !is_needed(tree, sender)) {
        prune_link(sender, tree);
        trees_.at(tree).former_parent = sender;
    }
    touch(tree, now);
    forget_old(now);
    return true;
}

void plumtree::store(stream& target, const broadcast_id& id, message entry, time_point now) {
    const std::uint64_t position = position_of(id);
    if (holding_.empty()) compare_at_ = later(now, options_.compare_every);
    if (target.messages.empty()) holding_.insert(target.id);
    if (target.accounted_end == 0) target.accounted_end = position;
    target.arrivals += position;
    target.kept_positions += position;
    kept_bytes_ += weight_of(entry.content->payload);
    (position < target.confirmed_end ? confirmed_ : unconfirmed_).emplace(entry.kept_since, id);
    for (const node_id each : neighbours_) {
        if (each == entry.from) continue;
        if (is_eager(each, tree_of(id))) {
            send(each, id, entry, now);
        } else {
            emit(each, i_have{{id}, entry.round + 1});
        }
    }
    target.messages.emplace_hint(target.messages.end(), position, std::move(entry));
}

void plumtree::send(node_id peer, const broadcast_id& id, const message& entry, time_point now) {
    const duration age = std::max(now - entry.created, duration{0});
    emit(peer, push{id, entry.round + 1, entry.content,
                    std::chrono::floor<std::chrono::milliseconds>(age)});
}

/// Section 3.8 of the paper.
void plumtree::shorten_path(const stream& source, const broadcast_id& id, const message& entry) {
    const std::uint32_t saving = options_.shorter_by;
    if (saving == 0 || entry.round < saving) return;
    const tree_id tree = tree_of(id);
    for (const stream::announcer& each : source.announcers) {
        if (each.id == entry.from || each.round > entry.round - saving) continue;
        if (!boost::icl::contains(each.positions, position_of(id))) continue;
        if (options_.tree_each_root && !is_eager(entry.from, tree)) return;  // it was replaced
        make_eager(each.id, tree);
        emit(each.id, graft{tree, {}});
        return prune_link(entry.from, tree);
    }
}

// ---- control messages --------------------------------------------------------------------------

void plumtree::hear(node_id sender, const i_have& body, time_point now) {
    announce(sender, body, now);
    forget_unused(now);
}

void plumtree::hear(node_id sender, const graft& body, time_point now) {
    found(sender);
    make_eager(sender, body.tree);
    rejoin(body.tree);
    std::uint64_t bytes = 0;  // the neighbour asks again for the rest
    for (const broadcast_range& each : body.wanted) {
        const auto it = streams_.find(at_position(each.first, 0));
        if (it == streams_.end()) continue;
        stream& source = *it->second;
        const position_range wanted = detail::positions_of(each);
        for (auto entry = source.messages.lower_bound(wanted.lower());
             entry != source.messages.end() && entry->first < wanted.upper() &&
             bytes <= limits_.window;
             ++entry) {
            send(sender, at_position(source.id, entry->first), entry->second, now);
            bytes += weight_of(entry->second.content->payload);
        }
        // This node may have only passed the announcement on.
        if (!source.announcers.empty() && !source.due) set_due(source, now);
    }
}

void plumtree::hear(node_id sender, const prune& body, time_point now) {
    make_lazy(sender, body.tree);
    touch(body.tree, now);
    forget_unused(now);
}

summary plumtree::summarize() const {
    summary result;
    for (const broadcast_id& each : holding_)
        detail::append_ranges(result.kept, each, streams_.at(each)->kept_positions);
    return result;
}

void plumtree::hear(node_id sender, const summary& body, time_point now) {
    std::map<broadcast_id, position_set> remote;
    // Bounds the work that one message causes. Later summaries bring the rest.
    constexpr std::size_t new_streams_max = 10'000;
    const std::size_t streams_max = streams_.size() + new_streams_max;
    for (const broadcast_range& each : body.kept) {
        if (streams_.size() < streams_max) announce(sender, {each, UINT32_MAX}, now);
        remote[at_position(each.first, 0)] += detail::positions_of(each);
    }
    for (const broadcast_id& id : holding_) {
        const stream& source = *streams_.at(id);
        std::vector<broadcast_range> lacking;
        detail::append_ranges(lacking, id, source.kept_positions - remote[id]);
        for (const broadcast_range& each : lacking)
            emit(sender, i_have{each, source.messages.at(position_of(each.first)).round + 1});
    }
    forget_unused(now);
}

// ---- time --------------------------------------------------------------------------------------

void plumtree::tick(time_point now) {
    std::vector<broadcast_id> due;
    for (auto it = repairs_.begin(); it != repairs_.end() && it->first <= now; ++it)
        due.push_back(it->second);
    for (const broadcast_id& each : due) repair(*streams_.at(each), now);
    forget_old(now);
    if (holding_.empty() || compare_at_ > now) return;
    const time_point previous = compare_at_ - options_.compare_every;
    compare_at_ = later(now, options_.compare_every);
    if (neighbours_.empty()) return;
    // A neighbour may have lost all earlier summaries, so each gets one when a message has been
    // kept for the promised time. Otherwise they take turns.
    const auto has_ripened = [&](const std::set<dated_id>& ids) {
        const auto it = ids.lower_bound({previous - options_.kept_for + duration{1}, {}});
        return it != ids.end() && later(it->first, options_.kept_for) <= now;
    };
    if (has_ripened(confirmed_) || has_ripened(unconfirmed_)) {
        const summary all = summarize();
        for (const node_id each : neighbours_) emit(each, all);
        return;
    }
    if (last_compared_ == node_id{})
        last_compared_ = neighbours_[random_.below(neighbours_.size())];
    const auto next = std::ranges::upper_bound(neighbours_, last_compared_);
    last_compared_ = next == neighbours_.end() ? neighbours_.front() : *next;
    emit(last_compared_, summarize());
}

std::optional<time_point> plumtree::next_due() const {
    std::optional<time_point> first;
    if (!holding_.empty()) first = compare_at_;
    if (repairs_.empty()) return first;
    return std::min(first.value_or(time_point::max()), repairs_.begin()->first);
}

}  // namespace partita
