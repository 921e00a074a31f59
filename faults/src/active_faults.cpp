#include <partita/faults/active_faults.hpp>
#include <partita/faults/kind.hpp>

#include <algorithm>
#include <utility>

#include <partita/faults/nemesis.hpp>
#include <partita/runtime/node.hpp>

namespace partita {
namespace {

/// Whether `ending` ends `fault`. The duration and the bit need not be repeated.
bool ended_by(const read_fault& fault, const read_fault& ending) {
    const fault_arguments& one = fault.arguments;
    const fault_arguments& other = ending.arguments;
    return fault.form == ending.form && one.node == other.node && one.peer == other.peer &&
           one.groups == other.groups && (other.text.empty() || one.text == other.text) &&
           fault.name == ending.name && one.words == other.words;
}

bool has_effect(const disposition& change) {
    return change.dropped || change.delay != duration{0} || change.copies != 0 || change.ticket ||
           change.overtakable || change.rewritten;
}

}  // namespace

void combine(disposition& sum, disposition&& change) {
    sum.dropped = sum.dropped || change.dropped;
    sum.delay += change.delay;
    sum.copies += change.copies;
    sum.copies_after = std::max(sum.copies_after, change.copies_after);
    if (change.ticket) sum.ticket = change.ticket;
    sum.overtakable = sum.overtakable || change.overtakable;
    if (change.rewritten) sum.rewritten = std::move(change.rewritten);
    if (!change.reason.empty()) sum.reason = change.reason;
}

read_fault* active_faults::newest_if(const fault_step& request) {
    return !faults_.empty() && faults_.back().words == request ? &faults_.back() : nullptr;
}

void active_faults::begin(const read_fault& fault) {
    faults_.push_back(fault);
    set_ports(fault, true);
    notify_change(fault.kind);
}

void active_faults::end(const read_fault& ending) {
    const auto match = std::find_if(faults_.rbegin(), faults_.rend(),
                                    [&](const read_fault& each) { return ended_by(each, ending); });
    if (match == faults_.rend()) return;
    set_ports(*match, false);
    faults_.erase(std::next(match).base());
    notify_change(ending.kind);
    if (!ending.acts<on_ports>()) return;
    if (node* const target = environment_.find(ending.arguments.node)) apply_to(*target);
}

void active_faults::end_all(fault_kind kind, const std::function<void(const error&)>& report) {
    if (faults_.empty()) return;
    // Remove them first: the application's end handler may reach a site and begin another fault.
    const auto rest = std::stable_partition(faults_.begin(), faults_.end(),
                                            [kind](const auto& each) { return each.kind != kind; });
    std::vector<read_fault> ended(std::make_move_iterator(rest),
                                  std::make_move_iterator(faults_.end()));
    faults_.erase(rest, faults_.end());
    for (read_fault& each : ended) {
        set_ports(each, false);
        each.ends = true;
        if (!each.acts<by_application>()) continue;
        if (const auto status = environment_.custom(each); !status) report(status.error());
    }
    if (!ended.empty()) notify_change(kind);
}

disposition active_faults::effect_on(const passing& context) const {
    disposition sum;
    for (const read_fault& each : faults_) {
        const auto* const effect = std::get_if<on_messages>(&each.form->effect);
        if (effect == nullptr) continue;
        disposition change = effect->alter(each.arguments, context);
        if (has_effect(change)) acting_kinds_ |= kind_bit(each.kind);
        if (change.dropped) return change;
        combine(sum, std::move(change));
    }
    return sum;
}

void active_faults::apply_to(node_id id, disk_operation& operation) const {
    for (const read_fault& each : faults_) {
        const auto* const effect = std::get_if<on_disk>(&each.form->effect);
        if (effect == nullptr || each.arguments.node != id) continue;
        effect->alter(each.arguments, operation);
        acting_kinds_ |= kind_bit(each.kind);
    }
}

void active_faults::apply_to(node& target) const {
    for (const read_fault& each : faults_) {
        const auto* const effect = std::get_if<on_ports>(&each.form->effect);
        if (effect != nullptr && each.arguments.node == target.id())
            effect->fit(each.arguments, target, true);
    }
}

bool active_faults::is_cut(node_id from, node_id to) const {
    envelope probe;
    probe.link_from = from;
    probe.link_to = to;
    random_source unused{0};
    const std::vector<message_rewrite> no_rewrites;
    const passing context{from, direction::send, probe, {}, unused, no_rewrites, faults_};
    return std::ranges::any_of(faults_, [&](const read_fault& each) {
        const bool cuts =
            each.kind == fault_kind::partition &&
            std::get<on_messages>(each.form->effect).alter(each.arguments, context).dropped;
        if (cuts) acting_kinds_ |= kind_bit(each.kind);
        return cuts;
    });
}

void active_faults::set_ports(const read_fault& fault, bool enabled) const {
    const auto* const effect = std::get_if<on_ports>(&fault.form->effect);
    if (effect == nullptr) return;
    if (node* const target = environment_.find(fault.arguments.node))
        effect->fit(fault.arguments, *target, enabled);
}

void active_faults::notify_change(fault_kind kind) const {
    if (kind == fault_kind::partition && environment_.links_changed) environment_.links_changed();
}

}  // namespace partita
