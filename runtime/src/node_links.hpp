#pragma once

#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include <partita/runtime/context_access.hpp>

#include "actor_ties.hpp"
#include "node_messages.hpp"

namespace partita::detail {

class live_node;

/// Propagates exits between linked actors and tracks which actors trap exits. Each end stores the
/// link until it learns that the other has ended.
class node_links {
   public:
    explicit node_links(live_node& home) : home_(home) {}

    void link(actor_id self, actor_id other, const send_options&);
    void unlink(actor_id self, actor_id other);
    void trap(actor_id, bool);

    /// Exceptions in actors linked with or being started by `actor` are not reported as failures.
    void tolerate(actor_id actor) { tolerant_.insert(actor); }
    [[nodiscard]] actor_id exchange_starting(actor_id actor) {
        return std::exchange(starting_, actor);
    }
    [[nodiscard]] bool tolerated(actor_id) const;

    /// Handles a link message. Requires: is_own().
    void take(const envelope&);
    [[nodiscard]] static bool is_own(const message_type& type) {
        return type == message_type_of<actor_link_request> ||
               type == message_type_of<actor_unlink_request> ||
               type == message_type_of<actor_exit_signal>;
    }
    /// Notifies the linked actors.
    void ended(actor_id, std::string_view reason);
    void node_lost(node_id);
    /// Whether any link involves that node.
    [[nodiscard]] bool involves(node_id) const;

   private:
    /// Removes and returns the link, if there is one.
    std::optional<actor_tie> remove(actor_id self, actor_id other);
    void accept(const envelope& request, const actor_cell* target);
    void signal(actor_cell&, actor_id sender, std::string_view reason, bool is_request);

    live_node& home_;
    actor_ties links_;
    std::set<actor_id> trapping_;
    std::set<actor_id> tolerant_;
    actor_id starting_;  // the supervisor that is starting a child
};

}  // namespace partita::detail
