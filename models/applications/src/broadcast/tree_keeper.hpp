#pragma once

#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <partita/runtime/node_events.hpp>

#include "bugs.hpp"
#include "messages.hpp"

namespace partita::broadcast {

/// Wraps the runtime's plumtree and plants bugs by altering its inputs and outputs.
class flawed_tree {
   public:
    flawed_tree(bug planted, std::uint64_t seed);

    void found(node_id neighbour) { tree_.found(neighbour); }
    void lost(node_id neighbour, time_point now);
    void start(const broadcast_id& id, broadcast_content_ptr content, time_point now) {
        tree_.start(id, std::move(content), now);
    }
    [[nodiscard]] bool take(node_id sender, const plumtree::push& push, time_point now) {
        return tree_.take(sender, push, now);
    }
    void hear(node_id sender, const i_have&, time_point now);
    void hear(node_id sender, const graft& message, time_point now) {
        tree_.hear(sender, message, now);
    }
    void hear(node_id sender, const prune&, time_point now);
    void hear(node_id sender, const summary&, time_point now);
    void tick(time_point now) { tree_.tick(now); }
    [[nodiscard]] std::optional<time_point> next_due() const { return tree_.next_due(); }
    [[nodiscard]] std::vector<plumtree::answer> take_answers();

   private:
    bug planted_;
    plumtree tree_;
    std::set<broadcast_id> asked_for_;                  // of asks-once
    std::map<node_id, std::vector<i_have>> announced_;  // of asks-the-dead
};

/// The timer message of tree_keeper.
struct tree_due {};
PARTITA_MESSAGE(tree_due)

/// Broadcasts by a tree among the nodes that its node is connected with.
class tree_keeper {
   public:
    using accepts = messages<client_broadcast, client_read, value, i_have, graft, prune, summary,
                             tree_due, node_up, node_down>;
    tree_keeper(bug planted, std::uint64_t incarnation)
        : planted_(planted), delivered_(incarnation) {}

    void on_start(context& self) {
        tree_.emplace(planted_, self.random().next());
        self.monitor_nodes();
    }
    void on_message(context&, const client_broadcast&);
    void on_message(context&, const client_read&);
    void on_message(context&, const value&);
    void on_message(context& self, const i_have&);
    void on_message(context& self, const summary&);
    void on_message(context&, const graft&);
    void on_message(context&, const prune&);
    void on_message(context&, const tree_due&);
    void on_message(context&, const node_up&);
    void on_message(context&, const node_down&);

   private:
    template <typename Word>
    void hear(context&, const Word&);
    /// Sends the tree's pending messages and resets the timer.
    void proceed(context&);

    bug planted_;
    std::optional<flawed_tree> tree_;
    deliveries delivered_;
    std::map<node_id, std::uint64_t> connected_;  // peer to incarnation
    std::set<node_id> departed_;                  // disconnected peers
    timer_id timer_;
    std::optional<time_point> timer_due_;
};
}  // namespace partita::broadcast
