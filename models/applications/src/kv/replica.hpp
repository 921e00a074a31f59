#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "holdings.hpp"
#include "messages.hpp"
#include "store.hpp"

namespace partita::kv {

/// Stores the data of all virtual nodes of one node. It answers coordinators, keeps and delivers
/// hints for absent owners, and moves keys when the ring changes. After each change it compares its
/// data with the other owners, retrying until they reply. With storage=durable, it syncs before it
/// acknowledges.
class replica {
   public:
    using accepts = messages<get_object, put_object, repair_object, echo, hand_over, handed_over,
                             compare_holdings, holdings_compared, admit_node, retire_node,
                             ring_changed, pay_debts, compare_again, damage>;

    replica(shared_view view, roster first) : view_(std::move(view)), first_(std::move(first)) {}

    void on_start(context&);

    // From coordinators.
    void on_message(context&, const get_object&);
    void on_message(context&, const put_object&);
    void on_message(context&, const repair_object&);
    void on_message(context&, const echo&);

    // Hand-off and anti-entropy.
    void on_message(context&, const hand_over&);
    void on_message(context&, const handed_over&);
    void on_message(context&, const compare_holdings&);
    void on_message(context&, const holdings_compared&);
    void on_message(context&, const pay_debts&);
    void on_message(context&, const compare_again&);

    // Ring membership.
    void on_message(context&, const admit_node&);
    void on_message(context&, const retire_node&);
    void on_message(context&, const ring_changed&);

    void on_message(context&, const damage&);

   private:
    using digests = std::map<std::string, std::uint64_t>;
    /// The initial retry interval for hand-off and comparison.
    static constexpr duration first_pause = std::chrono::seconds(1);

    [[nodiscard]] bool has(bug defect) const { return view_->options.planted == defect; }
    [[nodiscard]] bool owns(node_id, std::string_view key) const;
    [[nodiscard]] object content_of(std::string_view key) const;
    [[nodiscard]] object sound(const object&, std::string_view key) const;
    [[nodiscard]] object merged_here(const std::string& key, const object& remote) const;
    [[nodiscard]] digests shared_with(node_id peer, node_id self) const;
    void sync(context&);
    void keep(context&, const std::string& key, const object&, node_id source);
    void tell(context&, const std::string& key);
    void record_debt(context&, node_id creditor, const std::string& key, const object&);
    using debt = std::pair<node_id /*creditor*/, std::string /*key*/>;
    void write_down_debt(context&, node_id creditor, const std::string& key, const object&);
    void owe(context&, const std::vector<debt>&);
    void move_away(context&, const std::vector<std::string>& keys);
    void forget_if_moved(context&, const std::string& key);
    void adopt(context&, const roster&);
    void answer_waiting(context&);
    void compare_with(context&, node_id peer);
    void arm_payment(context&);
    void arm_comparison(context&);

    shared_view view_;
    roster first_;  // the ring of a node that has no other on disk
    holdings held_;
    std::set<node_id> to_compare_;  // peers not compared with since the last change
    std::set<node_id> asked_;       // those with an outstanding request
    std::vector<caller> waiting_;   // for all debts to be paid
    common::slowing_timer<pay_debts> payment_timer_{first_pause};
    common::slowing_timer<compare_again> comparison_timer_{first_pause};
};

}  // namespace partita::kv
