// How plumtree requests the messages that it lacks, and how long it keeps them for others.

#include <algorithm>

#include <partita/runtime/plumtree.hpp>

#include "broadcast/plumtree_stream.hpp"
#include "containers.hpp"

namespace partita {

using detail::at_position;
using detail::position_of;
using detail::position_range;
using detail::position_set;

// ---- missing messages --------------------------------------------------------------------------

void plumtree::set_due(stream& source, std::optional<time_point> due) {
    if (source.due) repairs_.erase({*source.due, source.id});
    source.due = due;
    if (due) repairs_.emplace(*due, source.id);
    source.overdue = due ? source.missing() : position_set();
    source.end_before = source.end();
}

void plumtree::announce(node_id sender, const i_have& body, time_point now) {
    stream& source = stream_of(body.messages.first, now);
    const position_range positions = detail::positions_of(body.messages);
    if (boost::icl::is_empty(positions) || boost::icl::contains(source.arrivals, positions)) return;
    if (source.until <= now) source.announcers.clear();
    if (source.announcers.empty()) {
        source.pause = options_.graft_again;
        source.requests = 0;
        source.relayed.clear();
    }
    auto entry = std::ranges::find(source.announcers, sender, &stream::announcer::id);
    if (entry == source.announcers.end()) entry = source.announcers.insert(entry, {sender});
    const bool is_new = !boost::icl::contains(source.overdue, positions);
    entry->round = body.round;
    entry->positions += position_set(positions) - source.arrivals;
    if (!is_new && source.until > now) return;
    source.until = later(now, options_.kept_for);
    const time_point due = later(now, options_.graft_after);
    if (!source.due || due < *source.due) set_due(source, due);
}

void plumtree::on_arrival(stream& source, const broadcast_id& id, time_point now) {
    if (source.announcers.empty()) return;
    const std::uint64_t position = position_of(id);
    source.strike({position, position + 1});
    if (source.announcers.empty()) return set_due(source, std::nullopt);
    if (!boost::icl::contains(source.overdue, position)) return;
    source.pause = options_.graft_again;
    source.until = later(now, options_.kept_for);
}

/// Asks the announcers in turn, with back-off, because a request or reply may be lost.
void plumtree::repair(stream& source, time_point now) {
    if (source.until <= now) source.announcers.clear();  // a later summary can announce them again
    if (source.announcers.empty()) return set_due(source, std::nullopt);
    const tree_id tree = tree_of(source.id);
    if (!is_needed(tree)) {
        // A subscriber beyond this node may have lost its branch.
        const position_set missing = source.missing();
        for (const node_id each : neighbours_) {
            position_set unknown = missing - source.relayed;
            const auto other = std::ranges::find(source.announcers, each, &stream::announcer::id);
            if (other != source.announcers.end()) unknown -= other->positions;
            std::vector<broadcast_range> ranges;
            detail::append_ranges(ranges, source.id, unknown);
            for (const broadcast_range& range : ranges) emit(each, i_have{range, UINT32_MAX});
        }
        source.relayed = missing;
        return set_due(source, std::nullopt);
    }
    // While the stream advances, the later ones are probably in a queue.
    if (source.end() > source.end_before) source.overdue &= position_range(0, source.end());
    const auto supplier = std::ranges::find_if(source.announcers, [&](const auto& each) {
        return boost::icl::intersects(each.positions, source.overdue);
    });
    if (supplier == source.announcers.end())
        return set_due(source, later(now, options_.graft_after));
    graft request{tree, {}};
    detail::append_ranges(request.wanted, source.id, supplier->positions & source.overdue);
    make_eager(supplier->id, tree);
    emit(supplier->id, std::move(request));
    std::rotate(supplier, supplier + 1, source.announcers.end());
    set_due(source, later(now, source.pause));
    if (++source.requests % source.announcers.size() == 0)
        source.pause = std::min(2 * source.pause, options_.compare_every / 2);
}

// ---- kept messages -----------------------------------------------------------------------------

std::uint32_t plumtree::pin(node_id sender, const broadcast_range& range, time_point now) {
    if (sender != node_id{}) announce(sender, {range, UINT32_MAX}, now);
    stream& source = stream_of(range.first, now);
    const position_range open = detail::positions_of(range);
    source.pinned_until = later(now, options_.kept_for);
    for (auto it = source.messages.lower_bound(source.confirmed_end);
         it != source.messages.end() && it->first < open.lower(); ++it) {
        const dated_id entry{it->second.kept_since, at_position(source.id, it->first)};
        confirmed_.insert(unconfirmed_.extract(entry));
    }
    source.confirmed_end = std::max(source.confirmed_end, open.lower());
    if (!is_needed(tree_of(source.id))) return range.count;
    if (!source.announcers.empty() && !source.due) set_due(source, now);
    const auto first = source.arrivals.find(open.lower());
    if (first == source.arrivals.end()) return 0;
    return static_cast<std::uint32_t>(std::min(first->upper(), open.upper()) - open.lower());
}

void plumtree::discard(const broadcast_id& id, bool has_expired) {
    stream& source = *streams_.at(at_position(id, 0));
    const std::uint64_t position = position_of(id);
    kept_bytes_ -= weight_of(source.messages.extract(position).mapped().content->payload);
    source.kept_positions -= position;
    if (source.messages.empty()) holding_.erase(source.id);
    if (has_expired) {
        source.strike({0, position});  // the earlier messages have expired on the other nodes too
    } else {
        ++losses_.evicted;
        if (!source.announcers.empty()) return;  // a gap may still be filled
    }
    if (source.accounted_end == 0 || position <= source.accounted_end) return;
    const position_range passed(std::exchange(source.accounted_end, position), position);
    if (id.topic == 0 || subscribed_.contains(id.topic))
        losses_.missed += boost::icl::length(position_set(passed) - source.arrivals);
}

void plumtree::forget_old(time_point now) {
    // A third more, for the last summaries and the requests that follow them; see tick().
    const duration retention = options_.kept_for + options_.kept_for / 3;
    const auto has_expired = [&](const std::set<dated_id>& ids) {
        return !ids.empty() && later(ids.begin()->first, retention) <= now;
    };
    while (has_expired(confirmed_))
        discard(confirmed_.extract(confirmed_.begin()).value().second, true);
    while (has_expired(unconfirmed_)) {
        const broadcast_id id = unconfirmed_.extract(unconfirmed_.begin()).value().second;
        stream& source = *streams_.at(at_position(id, 0));
        if (source.pinned_until <= now) {
            discard(id, true);
            continue;
        }
        source.messages.at(position_of(id)).kept_since = now;
        unconfirmed_.emplace(now, id);
    }
    while (kept_bytes_ > limits_.cache && !confirmed_.empty())
        discard(confirmed_.extract(confirmed_.begin()).value().second, false);
    forget_unused(now);
}

/// A stream outlives its messages, because a copy can be under way for any time. Only a node that
/// has seen very many forgets some. Such a topic floods once when it is used again.
void plumtree::forget_unused(time_point now) {
    constexpr std::size_t entries_usual = 100'000;
    if (streams_.size() + trees_.size() < std::max(entries_usual, 2 * sweep_size_)) return;
    const auto is_old = [&](time_point used) { return later(used, 2 * options_.kept_for) <= now; };
    std::erase_if(streams_, [&](const auto& each) {
        return is_old(each.second->used) && each.second->messages.empty() && !each.second->due;
    });
    std::erase_if(trees_, [&](const auto& each) { return is_old(each.second.used); });
    sweep_size_ = streams_.size() + trees_.size();
}

}  // namespace partita
