// Syncs the state that a server shares with a guest: the server records and the guest's record.

#include <utility>

#include "overlays/gossip.hpp"

namespace partita::detail {
namespace {

/// Omits the client list, which changes often.
membership_record for_guests(const membership_record& server) {
    membership_record record;
    record.node = server.node;
    record.incarnation = server.incarnation;
    record.joining = server.joining;
    record.left = server.left;
    return record;
}

std::uint64_t digest_for_guests(const membership_record& record) {
    if (role_of(record.node) != overlay_role::server) return 0;
    payload bytes;
    encode(bytes, for_guests(record));
    return digest_of(bytes.bytes());
}

}  // namespace

bool gossip_overlay::remove_guest(node_id id) {
    const auto it = guests_.find(id);
    if (it == guests_.end()) return false;
    set_agreeing(it->second, false);
    guests_.erase(it);
    return true;
}

void gossip_overlay::set_agreeing(guest& state, bool agrees) {
    if (state.agrees) --guests_agreeing_;
    state.agrees = agrees;
    if (state.agrees) ++guests_agreeing_;
}

void gossip_overlay::mark_stale(node_id id) {
    const auto it = guests_.find(id);
    if (it == guests_.end()) return;
    set_agreeing(it->second, false);
    stale_guests_.push_back(id);
}

/// Retries the guests that have not answered.
void gossip_overlay::retry_silent_guests() {
    for (auto& [id, each] : guests_) {
        if (each.agrees) continue;
        each.pending_digest = 0;
        stale_guests_.push_back(id);
    }
}

/// Called before any record changes.
void gossip_overlay::on_record_change(node_id id, const membership_record& before,
                                      const membership_record& after) {
    if (role_ != overlay_role::server) return;
    mark_stale(id);
    const std::uint64_t previous = digest_for_guests(before);
    const std::uint64_t current = digest_for_guests(after);
    if (previous == current) return;
    set_listed(servers_, id, current != 0);
    servers_digest_ += current - previous;
    for (const auto& [each, state] : guests_) mark_stale(each);
}

std::uint64_t gossip_overlay::digest_shared_with(node_id id) const {
    const auto it = records_.find(id);
    return servers_digest_ + (it == records_.end() ? 0 : it->second.digest);
}

void gossip_overlay::notify_guest(node_id target, std::uint64_t answers, overlay_actions& out) {
    membership_news news{{}, digest_shared_with(target), answers};
    for (const node_id each : servers_)
        news.records.push_back(for_guests(records_.at(each).record));
    const auto own = records_.find(target);
    if (own != records_.end() && own->second.source != target)
        news.records.push_back(own->second.record);
    guests_.at(target).pending_digest = news.digest;
    out.messages.push_back(overlay_message::of(target, checked(std::move(news))));
}

void gossip_overlay::on_guest_message(node_id source, const membership_news& message, bool learned,
                                      overlay_actions& out) {
    guest& other = guests_.at(source);
    const std::uint64_t common = digest_shared_with(source);
    const bool answered = message.answers != 0 && message.answers == other.pending_digest;
    if (message.digest == common) {
        set_agreeing(other, true);
        other.pending_digest = 0;
        out.messages.push_back(
            overlay_message::of(source, checked(membership_equal{common, false, {}})));
        return;
    }
    // If both sides sent news at once, only one answers.
    if (!answered && other.pending_digest != 0 && self_.id < source) return;
    // The guest has received the full state, so resending would not help.
    if (answered && message.answers == common && !learned) return;
    notify_guest(source, message.digest, out);
}

void gossip_overlay::on_guest_message(node_id source, const membership_equal& message) {
    guest& other = guests_.at(source);
    if (message.digest == digest_shared_with(source)) {
        set_agreeing(other, true);
        other.pending_digest = 0;
    } else if (message.digest == other.pending_digest) {
        other.pending_digest = 0;
        mark_stale(source);  // the state has changed since
    }
}

void gossip_overlay::sync_guests(overlay_actions& out) {
    for (const node_id each : std::exchange(stale_guests_, {})) {
        const auto it = guests_.find(each);
        if (it != guests_.end() && !it->second.agrees && it->second.pending_digest == 0)
            notify_guest(each, 0, out);
    }
}

}  // namespace partita::detail
