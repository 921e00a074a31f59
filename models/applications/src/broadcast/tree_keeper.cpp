#include "tree_keeper.hpp"

#include <chrono>
#include <memory>
#include <type_traits>
#include <variant>

namespace partita::broadcast {
namespace {

broadcast_options options_with(bug planted) {
    broadcast_options result;
    if (planted == "forgets-early") result.kept_for = 2 * result.graft_after;
    if (planted == "asks-at-once") result.graft_after = duration{0};
    return result;
}

}  // namespace

// ---- the tree with planted bugs ----------------------------------------------------------------

flawed_tree::flawed_tree(bug planted, std::uint64_t seed)
    : planted_(planted), tree_(options_with(planted), seed) {}

void flawed_tree::lost(node_id neighbour, time_point now) {
    tree_.lost(neighbour);
    for (const i_have& each : announced_[neighbour]) tree_.hear(neighbour, each, now);
}

void flawed_tree::hear(node_id sender, const i_have& message, time_point now) {
    if (planted_ == "asks-the-dead") announced_[sender].push_back(message);
    tree_.hear(sender, message, now);
}

void flawed_tree::hear(node_id sender, const summary& message, time_point now) {
    if (planted_ == "asks-the-dead") {
        for (const broadcast_id& each : message.kept)
            announced_[sender].push_back({each, UINT32_MAX});
    }
    tree_.hear(sender, message, now);
}

void flawed_tree::hear(node_id sender, const prune& message, time_point now) {
    if (planted_ != "deaf-to-prune") tree_.hear(sender, message, now);
}

std::vector<plumtree::answer> flawed_tree::take_answers() {
    std::vector<plumtree::answer> all = tree_.take_answers();
    if (planted_ != "asks-once") return all;
    std::erase_if(all, [this](const plumtree::answer& each) {
        const graft* const request = std::get_if<graft>(&each.what);
        return request != nullptr && request->wanted && !asked_for_.insert(*request->wanted).second;
    });
    return all;
}

// ---- the actor ---------------------------------------------------------------------------------

namespace {

broadcast_content_ptr content_of(const value& message) {
    auto result = std::make_shared<broadcast_content>();
    encode(result->payload, message);
    return result;
}

}  // namespace

void tree_keeper::on_message(context& self, const client_broadcast& request) {
    const value message = delivered_.make(self, request.text, {});
    tree_->start(message.id, content_of(message), self.now());
    self.reply(self.caller(), client_done{});
    proceed(self);
}

void tree_keeper::on_message(context& self, const client_read&) {
    self.reply(self.caller(), client_values{delivered_.texts()});
}

void tree_keeper::on_message(context& self, const value& message) {
    const node_id sender = self.sender().node;
    if (departed_.contains(sender)) return;
    if (tree_->take(sender, {message.id, message.round, content_of(message), message.age},
                    self.now())) {
        delivered_.add(self, message, sender);
    } else {
        self.note(came_again{message.id, sender});
    }
    proceed(self);
}

void tree_keeper::on_message(context& self, const graft& message) {
    self.note(asked_for{message.wanted});
    hear(self, message);
}

void tree_keeper::on_message(context& self, const prune& message) {
    self.note(told_to_stop{self.sender().node});
    hear(self, message);
}

void tree_keeper::on_message(context& self, const i_have& message) { hear(self, message); }
void tree_keeper::on_message(context& self, const summary& message) { hear(self, message); }

/// A neighbour's first messages may arrive before node_up, so unknown senders are accepted.
/// Disconnected senders are ignored, or they would become neighbours again.
template <typename Word>
void tree_keeper::hear(context& self, const Word& message) {
    if (departed_.contains(self.sender().node)) return;
    tree_->hear(self.sender().node, message, self.now());
    proceed(self);
}

void tree_keeper::on_message(context& self, const tree_due&) {
    timer_due_.reset();
    tree_->tick(self.now());
    proceed(self);
}

void tree_keeper::on_message(context& self, const node_up& up) {
    self.note(link_changed{up.node, true});
    const auto [entry, fresh] = connected_.try_emplace(up.node, up.incarnation);
    if (!fresh && entry->second != up.incarnation) tree_->lost(up.node, self.now());
    entry->second = up.incarnation;
    departed_.erase(up.node);
    tree_->found(up.node);
    proceed(self);
}

void tree_keeper::on_message(context& self, const node_down& down) {
    self.note(link_changed{down.node, false});
    connected_.erase(down.node);
    departed_.insert(down.node);
    tree_->lost(down.node, self.now());
    proceed(self);
}

void tree_keeper::proceed(context& self) {
    for (const plumtree::answer& each : tree_->take_answers()) {
        const actor_id peer = self.peer(each.to);
        if (const auto* const push = std::get_if<plumtree::push>(&each.what)) {
            value copy;
            (void)decode(push->content->payload, copy);
            copy.round = push->round;
            copy.age = push->age;
            self.send(peer, copy);
            continue;
        }
        if (std::holds_alternative<graft>(each.what)) self.note(asks{each.to});
        std::visit(
            [&](const auto& message) {
                if constexpr (!std::is_same_v<std::decay_t<decltype(message)>, plumtree::push>)
                    self.send(peer, message);
            },
            each.what);
    }
    const auto due = tree_->next_due();
    if (due == timer_due_) return;
    if (timer_due_) self.cancel(timer_);
    timer_due_ = due;
    if (due) timer_ = self.send_after(std::max(*due - self.now(), duration{0}), tree_due{});
}

}  // namespace partita::broadcast
