#include "delivery/receiver.hpp"

#include <algorithm>
#include <iterator>
#include <limits>

namespace partita::detail {
namespace {

constexpr std::uint64_t sequence_max = std::numeric_limits<std::uint64_t>::max() - 1;
/// Per sender. Each gap is an outstanding message, and the default limits allow about that many.
constexpr std::size_t gaps_max = 1'000'000;

bool is_well_formed(const delivery_stamp& stamp) {
    return stamp.sequence != 0 && stamp.sequence <= sequence_max && stamp.incarnation != 0 &&
           stamp.floor <= stamp.sequence && stamp.after < stamp.sequence;
}

}  // namespace

// ---- sequence_window ---------------------------------------------------------------------------

bool sequence_window::contains(std::uint64_t sequence) const {
    if (sequence < floor_) return true;
    const auto next = ranges_.upper_bound(sequence);
    return next != ranges_.begin() && sequence < std::prev(next)->second;
}

void sequence_window::insert(std::uint64_t sequence) {
    if (contains(sequence)) return;
    std::uint64_t first = sequence;
    std::uint64_t end = sequence + 1;
    const auto next = ranges_.upper_bound(sequence);
    if (next != ranges_.begin() && std::prev(next)->second == sequence) {
        first = std::prev(next)->first;
        ranges_.erase(std::prev(next));
    }
    if (next != ranges_.end() && next->first == end) {
        end = next->second;
        ranges_.erase(next);
    }
    ranges_[first] = end;
    absorb_ranges();
}

void sequence_window::raise(std::uint64_t floor) {
    floor_ = std::max(floor_, floor);
    absorb_ranges();
}

void sequence_window::absorb_ranges() {
    while (!ranges_.empty() && ranges_.begin()->first <= floor_) {
        floor_ = std::max(floor_, ranges_.begin()->second);
        ranges_.erase(ranges_.begin());
    }
}

// ---- what may be delivered ---------------------------------------------------------------------

bool reliable_receiver::is_met(const dependency& needed) const {
    const stamped_id& id = needed.id;
    const auto it = sources_.find(id.source);
    if (it == sources_.end()) return false;
    const source_state& source = it->second;
    if (source.incarnation != id.incarnation) return source.incarnation > id.incarnation;
    return source.window.contains(id.sequence) ||
           (needed.is_causal && id.sequence <= source.overtaken);
}

std::optional<reliable_receiver::dependency> reliable_receiver::first_unmet(
    const stamped_id& id, const delivery_stamp& stamp) const {
    const dependency before{{id.source, stamp.incarnation, stamp.after}, false};
    if (stamp.after != 0 && !is_met(before)) return before;
    if (!stamp.causal) return std::nullopt;
    for (const causal_row& row : stamp.causal->rows) {
        for (const causal_entry& entry : row.entries) {
            if (entry.destination != self_ || row.source == self_) continue;
            // Ignore messages addressed to another incarnation.
            if (entry.incarnation != 0 && entry.incarnation != incarnation_) continue;
            const dependency past{{{row.source, 0}, row.incarnation, entry.sequence}, true};
            if (!is_met(past)) return past;
        }
    }
    return std::nullopt;
}

std::optional<reliable_receiver::dependency> reliable_receiver::first_awaited(
    const stamped_id& id, const delivery_stamp& stamp) {
    for (;;) {
        const auto unmet = first_unmet(id, stamp);
        if (!unmet || !unmet->is_causal) return unmet;
        const auto origin = sources_.find(unmet->id.source);
        if (origin == sources_.end() || origin->second.incarnation != unmet->id.incarnation ||
            origin->second.absent_until <= now_ || holds_causal(unmet->id))
            return unmet;
        overtake(unmet->id);
    }
}

/// Gives up a causal message and those before it. Its node counts as absent until the next
/// window of a backlog has arrived, which must not wait again for further ones of its messages.
void reliable_receiver::overtake(const stamped_id& missing) {
    source_state& source = sources_[missing.source];
    source.overtaken = std::max(source.overtaken, missing.sequence);
    source.absent_until = later(now_, 2 * options_.retransmit_interval);
}

void reliable_receiver::deliver(const stamped_id& id) {
    source_state& source = sources_[id.source];
    source.window.insert(id.sequence);
    const stamped_id done{id.source, source.incarnation, id.sequence};
    wake(done, done);
}

// ---- arrival -----------------------------------------------------------------------------------

arrival reliable_receiver::arrive(const delivery_end& sender, const stamp_pointer& stamp,
                                  time_point now, bool is_probe) {
    if (!is_well_formed(*stamp)) return arrival::malformed;
    now_ = now;
    const auto it = sources_.find(sender);
    if (it != sources_.end() && stamp->incarnation < it->second.incarnation) {
        return arrival::source_restarted;
    }
    node_started(sender.node, stamp->incarnation);
    source_state& source = sources_[sender];
    source.incarnation = stamp->incarnation;
    source.absent_until = time_point::min();
    if (stamp->causal) {
        for (const causal_row& row : stamp->causal->rows) node_started(row.source, row.incarnation);
    }
    if (stamp->destination_incarnation == 0) return arrival::incarnation_unknown;
    if (stamp->destination_incarnation != incarnation_) return arrival::destination_restarted;
    if (stamp->floor > source.floor_reported) {
        source.floor_reported = stamp->floor;
        source.window.raise(stamp->floor);
        // A message below the floor must not be delivered after its successors.
        abandon_below({sender, source.incarnation, stamp->floor}, reason::given_up);
        wake({sender, 0, 0}, {sender, source.incarnation, stamp->floor - 1});
    }
    return admit({sender, stamp->incarnation, stamp->sequence}, stamp, now, is_probe);
}

arrival reliable_receiver::admit(const stamped_id& id, const stamp_pointer& stamp, time_point now,
                                 bool is_probe) {
    source_state& source = sources_[id.source];
    if (source.window.contains(id.sequence)) {
        const bool once = options_.deduplicate || stamp->causal.has_value() || is_probe;
        // Its sender needs no answer for those below its floor.
        return once || id.sequence < source.floor_reported ? arrival::repetition : arrival::deliver;
    }
    if (const auto held = held_.find(id); held != held_.end()) {
        held->second.stamp = stamp;  // it may have fewer predecessors now
        reevaluate(id);
        return arrival::held_already;
    }
    if (stamp->causal && id.sequence <= source.overtaken) return arrival::refused;
    if (is_probe) return arrival::missing;
    if (source.window.gaps() >= gaps_max) return arrival::full;
    const auto unmet = first_awaited(id, *stamp);
    if (!unmet) {
        deliver(id);
        return arrival::deliver;
    }
    if (!has_room_) return arrival::full;
    const time_point deadline = later(now, hold_max_);
    held_[id] = {stamp, *unmet, deadline};
    deadlines_.insert({deadline, id});
    waiting_.insert({unmet->id, id});
    return arrival::hold;
}

/// Re-evaluates the dependencies of a held message.
void reliable_receiver::reevaluate(const stamped_id& id) {
    held_message& entry = held_.at(id);
    if (entry.ready) return;
    waiting_.erase({entry.waits_for.id, id});
    if (const auto unmet = first_awaited(id, *entry.stamp)) {
        entry.waits_for = *unmet;
        waiting_.insert({unmet->id, id});
        return;
    }
    entry.ready = true;
    deadlines_.erase({entry.deadline, id});
    ready_.push_back(id);
}

/// Re-evaluates the messages that wait for a dependency in [first, last].
void reliable_receiver::wake(const stamped_id& first, const stamped_id& last) {
    std::vector<stamped_id> waiters;
    for (auto it = waiting_.lower_bound({first, {}}); it != waiting_.end() && it->first <= last;
         ++it) {
        waiters.push_back(it->second);
    }
    for (const stamped_id& each : waiters) reevaluate(each);
}

std::optional<reliable_receiver::released> reliable_receiver::next_ready() {
    while (!ready_.empty()) {
        const stamped_id id = ready_.front();
        ready_.pop_front();
        const auto it = held_.find(id);
        if (it == held_.end() || !it->second.ready) continue;  // already abandoned
        const stamp_pointer stamp = it->second.stamp;
        held_.erase(it);
        deliver(id);
        return released{id, stamp};
    }
    return std::nullopt;
}

// ---- incarnations and deadlines ----------------------------------------------------------------

void reliable_receiver::abandon(stamped_id id, reason cause) {
    const auto it = held_.find(id);
    waiting_.erase({it->second.waits_for.id, id});
    deadlines_.erase({it->second.deadline, id});
    held_.erase(it);
    abandoned_.push_back({id, cause});
}

/// Abandons the held messages of the same sender that precede `end`.
void reliable_receiver::abandon_below(const stamped_id& end, reason cause) {
    auto it = held_.lower_bound({end.source, 0, 0});
    while (it != held_.end() && it->first < end) abandon((it++)->first, cause);
}

void reliable_receiver::node_started(node_id node, std::uint64_t incarnation) {
    if (node == self_ || incarnation == 0) return;
    sources_.try_emplace({node, 0}, source_state{incarnation, 0, 0, {}});
    for (auto it = sources_.lower_bound({node, 0}); it != sources_.end() && it->first.node == node;
         ++it) {
        if (it->second.incarnation >= incarnation) continue;
        const delivery_end source = it->first;
        it->second = source_state{incarnation, 0, 0, {}};
        abandon_below({source, incarnation, 0}, reason::source_restarted);
        wake({source, 0, 0}, {source, incarnation - 1, sequence_max});
    }
}

void reliable_receiver::heard(node_id node, time_point now) {
    const auto it = sources_.find({node, 0});
    if (it == sources_.end()) return;
    it->second.last_contact = now;
    it->second.absent_until = time_point::min();
}

std::optional<time_point> reliable_receiver::next_due() const {
    if (deadlines_.empty()) return std::nullopt;
    return deadlines_.begin()->first;
}

void reliable_receiver::tick(time_point now) {
    now_ = now;
    while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
        const stamped_id due = deadlines_.begin()->second;
        on_hold_timeout(due);
    }
}

void reliable_receiver::postpone(const stamped_id& id, duration delay) {
    held_message& entry = held_.at(id);
    deadlines_.erase({entry.deadline, id});
    entry.deadline = later(now_, delay);
    deadlines_.insert({entry.deadline, id});
}

/// A message whose predecessor in the lane is missing is abandoned; a live sender retries it. A
/// causal dependency's node may be down permanently, so it is skipped and refused later.
void reliable_receiver::on_hold_timeout(const stamped_id& id) {
    const dependency awaited = held_.at(id).waits_for;
    const stamped_id& missing = awaited.id;
    if (is_met(awaited)) return reevaluate(id);  // first_awaited() wakes no others
    if (!awaited.is_causal) {
        const auto before = held_.find(missing);
        if (before == held_.end() || !before->second.stamp->causal)
            return abandon(id, reason::waited_too_long);
        return postpone(id, hold_max_);
    }
    const auto origin = sources_.find(missing.source);
    const bool is_slow =
        origin != sources_.end() && now_ < later(origin->second.last_contact, hold_max_);
    // The dependency waits at its sender, or is held too and has its own deadline.
    if (is_slow || holds_causal(missing))
        return postpone(id, std::max(options_.retransmit_interval, duration(1)));
    node_started(missing.source.node, missing.incarnation);
    overtake(missing);
    wake({missing.source, 0, 0}, {missing.source, missing.incarnation, sequence_max});
}

bool reliable_receiver::holds_causal(const stamped_id& limit) const {
    for (auto held = held_.lower_bound({limit.source, limit.incarnation, 0});
         held != held_.end() && held->first <= limit; ++held) {
        if (held->second.stamp->causal) return true;
    }
    return false;
}

std::size_t reliable_receiver::gaps() const {
    std::size_t sum = 0;
    for (const auto& each : sources_) sum += each.second.window.gaps();
    return sum;
}

}  // namespace partita::detail
