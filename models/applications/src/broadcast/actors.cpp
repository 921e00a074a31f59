#include <map>
#include <memory>
#include <optional>
#include <set>
#include <type_traits>
#include <variant>
#include <vector>

#include <partita/runtime/node.hpp>
#include <partita/runtime/node_events.hpp>
#include <partita/runtime/overlay.hpp>

#include "bugs.hpp"
#include "messages.hpp"

namespace partita::broadcast {
namespace {

/// Records the values delivered in one incarnation and assigns broadcast ids.
class deliveries {
   public:
    /// The upper 32 bits hold the incarnation, so ids are never reused.
    explicit deliveries(std::uint64_t incarnation) : last_(incarnation << 32) {}

    value make(context& self, const std::string& text, const std::vector<node_id>& targets) {
        value result{.id = {self.node(), ++last_}, .text = text};
        self.note(value_made{result.id, text, targets});
        add(self, result, self.node());
        return result;
    }
    void add(context& self, const value& message, node_id sender) {
        texts_.push_back(message.text);
        self.note(value_delivered{message.id, message.text, sender});
    }
    [[nodiscard]] const std::vector<std::string>& texts() const { return texts_; }

   private:
    std::uint64_t last_;
    std::vector<std::string> texts_;
};

/// Delegates broadcasts to the runtime.
class runtime_broadcaster {
   public:
    using accepts = messages<client_broadcast, client_read, value, node_up, node_down>;
    explicit runtime_broadcaster(node& here) : node_(&here), delivered_(here.incarnation()) {}

    void on_start(context& self) { self.monitor_nodes(); }
    void on_message(context& self, const client_broadcast& request) {
        const bool is_direct = node_->overlay().knows_all();
        self.broadcast(delivered_.make(self, request.text,
                                       is_direct ? self.members() : std::vector<node_id>()),
                       {.reliable = is_direct});
        self.reply(self.caller(), common::client_done{});
    }
    void on_message(context& self, const client_read&) {
        self.reply(self.caller(), common::client_values{delivered_.texts()});
    }
    void on_message(context& self, const value& message) {
        delivered_.add(self, message, self.sender().node);
    }
    void on_message(context& self, const node_up& up) { self.note(link_changed{up.node, true}); }
    void on_message(context& self, const node_down& down) {
        self.note(link_changed{down.node, false});
    }

   private:
    node* node_;  // its overlay may change
    deliveries delivered_;
};

/// The timer message of tree_broadcaster.
struct tree_due {};
PARTITA_MESSAGE(tree_due)

broadcast_content_ptr content_of(const value& message) {
    auto result = std::make_shared<broadcast_content>();
    encode(result->payload, message);
    return result;
}

std::optional<broadcast_id> first_of(const graft& request) {
    if (request.wanted.empty()) return std::nullopt;
    return request.wanted.front().first;
}

/// Broadcasts to connected nodes with the runtime's plumtree. Plants bugs by altering the inputs
/// and outputs of the tree.
class tree_broadcaster {
   public:
    using accepts = messages<client_broadcast, client_read, value, i_have, graft, prune, summary,
                             tree_due, node_up, node_down>;
    tree_broadcaster(bug planted, std::uint64_t incarnation)
        : bug_(planted), delivered_(incarnation) {}

    void on_start(context& self) {
        broadcast_options options{.tree_each_root = false};
        if (bug_ == "forgets-early") options.kept_for = 2 * options.graft_after;
        if (bug_ == "asks-at-once") options.graft_after = duration{0};
        tree_.emplace(options, self.random().next());
        self.monitor_nodes();
    }

    void on_message(context& self, const client_broadcast& request) {
        const value message = delivered_.make(self, request.text, {});
        tree_->start(message.id, content_of(message), self.now());
        self.reply(self.caller(), common::client_done{});
        flush(self);
    }

    void on_message(context& self, const client_read&) {
        self.reply(self.caller(), common::client_values{delivered_.texts()});
    }

    void on_message(context& self, const value& message) {
        const node_id sender = self.sender().node;
        if (departed_.contains(sender)) return;
        if (tree_->take(sender, {message.id, message.round, content_of(message), message.age},
                        self.now())) {
            delivered_.add(self, message, sender);
        } else {
            self.note(came_again{message.id, sender});
        }
        flush(self);
    }

    void on_message(context& self, const graft& message) {
        self.note(asked_for{first_of(message)});
        pass_to_tree(self, message);
    }

    void on_message(context& self, const prune& message) {
        self.note(told_to_stop{self.sender().node});
        pass_to_tree(self, message);
    }

    void on_message(context& self, const i_have& message) {
        const node_id sender = self.sender().node;
        if (bug_ == "asks-the-dead" && !departed_.contains(sender))
            announced_[sender].push_back(message);
        pass_to_tree(self, message);
    }

    void on_message(context& self, const summary& message) {
        const node_id sender = self.sender().node;
        if (bug_ == "asks-the-dead" && !departed_.contains(sender)) {
            for (const broadcast_range& each : message.kept)
                announced_[sender].push_back({each, UINT32_MAX});
        }
        pass_to_tree(self, message);
    }

    /// A neighbour's first messages may arrive before node_up, so unknown senders are accepted.
    /// Disconnected senders are ignored, or they would become neighbours again.
    template <typename Message>
    void pass_to_tree(context& self, const Message& message) {
        if (departed_.contains(self.sender().node)) return;
        const bool is_ignored = std::is_same_v<Message, prune> && bug_ == "deaf-to-prune";
        if (!is_ignored) tree_->hear(self.sender().node, message, self.now());
        flush(self);
    }

    void on_message(context& self, const tree_due&) {
        timer_due_.reset();
        tree_->tick(self.now());
        flush(self);
    }

    void on_message(context& self, const node_up& up) {
        self.note(link_changed{up.node, true});
        const auto [entry, is_new] = connected_.try_emplace(up.node, up.incarnation);
        if (!is_new && entry->second != up.incarnation) remove_neighbour(self, up.node);
        entry->second = up.incarnation;
        departed_.erase(up.node);
        tree_->found(up.node);
        flush(self);
    }

    void on_message(context& self, const node_down& down) {
        self.note(link_changed{down.node, false});
        connected_.erase(down.node);
        departed_.insert(down.node);
        remove_neighbour(self, down.node);
        flush(self);
    }

    void remove_neighbour(context& self, node_id peer) {
        tree_->lost(peer);
        for (const i_have& each : announced_[peer]) tree_->hear(peer, each, self.now());
    }

    /// Sends the tree's pending messages and resets the timer.
    void flush(context& self) {
        for (const plumtree::answer& each : tree_->take_answers())
            std::visit([&](const auto& message) { send(self, each.to, message); }, each.what);
        const auto due = tree_->next_due();
        if (due == timer_due_) return;
        if (timer_due_) self.cancel(timer_);
        timer_due_ = due;
        if (due) timer_ = self.send_after(std::max(*due - self.now(), duration{0}), tree_due{});
    }

   private:
    void send(context& self, node_id peer, const plumtree::push& push) {
        value copy;
        (void)decode(push.content->payload, copy);
        copy.round = push.round;
        copy.age = push.age;
        self.send(self.peer(peer), copy);
    }
    void send(context& self, node_id peer, const graft& request) {
        const auto wanted = first_of(request);
        if (bug_ == "asks-once" && wanted && !requested_.insert(*wanted).second) return;
        self.note(asks{peer});
        self.send(self.peer(peer), request);
    }
    template <described Message>
    void send(context& self, node_id peer, const Message& message) {
        self.send(self.peer(peer), message);
    }

    bug bug_;
    std::optional<plumtree> tree_;
    deliveries delivered_;
    std::map<node_id, std::uint64_t> connected_;  // peer to incarnation
    std::set<node_id> departed_;                  // disconnected peers
    timer_id timer_;
    std::optional<time_point> timer_due_;
    std::set<broadcast_id> requested_;                  // for the bug asks-once
    std::map<node_id, std::vector<i_have>> announced_;  // for the bug asks-the-dead
};

}  // namespace

void start_node(node& here, const settings& settings) {
    if (settings.is("by", "runtime")) {
        here.spawn<runtime_broadcaster>(broadcaster_name, here);
    } else {
        here.spawn<tree_broadcaster>(broadcaster_name, bug(settings), here.incarnation());
    }
}

}  // namespace partita::broadcast
