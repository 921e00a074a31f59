#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <partita/runtime/node.hpp>

#include "local_store.hpp"
#include "messages.hpp"
#include "store.hpp"

namespace partita::kv {
namespace {

const send_options on_transfer{.channel = transfer};

/// Stores the data of all virtual nodes of one node. It answers coordinators, keeps and delivers
/// hints for absent owners, and moves keys when the ring changes. After each change it compares its
/// data with the other owners, retrying until they reply. With storage=durable, it syncs before it
/// acknowledges.
class replica {
    using digests = std::map<std::string, std::uint64_t>;
    using key_transfer = std::pair<node_id /*receiver*/, std::string /*key*/>;

   public:
    using accepts = messages<get_object, put_object, repair_object, echo, hand_over, handed_over,
                             compare_holdings, holdings_compared, admit_node, retire_node,
                             ring_changed, pay_debts, compare_again, damage>;

    replica(shared_view view, roster first)
        : view_(std::move(view)), options_(view_->options), initial_roster_(std::move(first)) {}

    // ---- objects -------------------------------------------------------------------------------

    void on_start(context& self) {
        store_ = local_store::recovered(self.storage(), options_.durable);
        view_->set_roster(store_.members().value_or(initial_roster_));
        view_->has_first_ring = view_->members == initial_roster_;
        self.note(replica_started{view_->incarnation});
        self.note(ring_is{view_->members});
        for (const auto& [key, content] : store_.objects()) {
            view_->clock.observe(content);
            note_object(self, key);
        }
        for (const auto& [receiver, pending] : store_.transfers()) {
            for (const auto& [key, content] : pending) view_->clock.observe(content);
        }
        if (view_->incarnation == 1) return;
        for (const node_id each : view_->members.members()) compare_with(self, each);
        if (!store_.transfers().empty()) arm_transfer(self);
    }

    [[nodiscard]] bool owns(node_id id, std::string_view key) const {
        return common::contains(view_->owners(key), id);
    }

    [[nodiscard]] object verified(const object& content, std::string_view key) const {
        return options_.checksum ? intact(content, key) : content;
    }

    [[nodiscard]] object content_of(std::string_view key) const {
        return verified(store_.at(key), key);
    }

    void sync(context& self) {
        if (!has("no-sync")) self.storage().sync();
    }

    void note_object(context& self, const std::string& key) {
        self.note(replica_holds{key, store_.at(key)});
    }

    /// Stores the object and schedules a comparison with all other owners except `source`.
    void store_object(context& self, const std::string& key, object value, node_id source) {
        if (has("no-tombstone") &&
            std::ranges::all_of(value.siblings, [](const version& each) { return each.deleted; })) {
            value = {};
        }
        if (value == store_.at(key)) return;
        view_->clock.observe(value);
        store_.put(self.storage(), key, value);
        sync(self);
        note_object(self, key);
        if (!owns(self.node(), key)) return hand_off(self, {key});
        for (const node_id owner : view_->owners(key)) {
            if (owner != source) compare_with(self, owner);
        }
    }

    /// Merges an object from `source` into the local one.
    void merge_object(context& self, const std::string& key, const object& remote,
                      node_id source = {}) {
        store_object(self, key, merged(options_.versions, content_of(key), verified(remote, key)),
                     source);
    }

    void on_message(context& self, const get_object& request) {
        self.send(actor_id::named(self.sender().node, coordinator_name),
                  object_found{request.of, content_of(request.key)});
    }

    void on_message(context& self, const put_object& put) {
        if (put.hinted == node_id{}) {
            merge_object(self, put.key, put.content);
        } else {
            queue_transfer(self, put.hinted, put.key, verified(put.content, put.key));
            sync(self);
            arm_transfer(self);
        }
        self.send(actor_id::named(self.sender().node, coordinator_name),
                  object_stored{put.of, put.hinted});
    }

    void on_message(context& self, const repair_object& repair) {
        if (has("blind-repair")) return store_object(self, repair.key, repair.content, node_id{});
        merge_object(self, repair.key, repair.content);
    }

    void on_message(context& self, const echo& request) {
        self.reply(request.client, echoed{request.text});
    }

    void on_message(context& self, const damage& fault) {
        const local_store::by_key before = store_.objects();
        if (fault.erases) store_.erase_all(self.storage());
        for (const auto& [key, content] : before) {
            if (!fault.erases) {
                object flipped = content;
                for (version& each : flipped.siblings) {
                    each.value = "-1";
                    each.written = {};
                }
                store_.put(self.storage(), key, flipped);
            }
            note_object(self, key);
        }
        self.storage().sync();
    }

    // ---- transfers: hints, and keys that move --------------------------------------------------

    /// Merges with any pending transfer for this node and key.
    void queue_transfer(context& self, node_id receiver, const std::string& key,
                        const object& update) {
        view_->clock.observe(update);
        const object* const pending = store_.find_transfer(receiver, key);
        store_.add_transfer(
            self.storage(), receiver, key,
            pending == nullptr ? update : merged(options_.versions, *pending, update));
    }

    void send_transfer(context& self, node_id receiver, const std::string& key,
                       const object& content) {
        self.send(self.peer(receiver), hand_over{key, content, view_->members}, on_transfer);
    }

    /// Syncs once for all keys, because a sync costs the same for one key as for thousands.
    void start_transfers(context& self, const std::vector<key_transfer>& all) {
        if (all.empty()) return;
        for (const auto& [receiver, key] : all)
            queue_transfer(self, receiver, key, content_of(key));
        sync(self);
        arm_transfer(self);
        for (const auto& [receiver, key] : all)
            send_transfer(self, receiver, key, *store_.find_transfer(receiver, key));
    }

    /// Transfers keys that this node does not own to their owners, then drops them.
    void hand_off(context& self, const std::vector<std::string>& keys) {
        std::vector<key_transfer> due;
        for (const std::string& key : keys) {
            for (const node_id owner : view_->owners(key)) due.emplace_back(owner, key);
        }
        if (!has("hasty-hand-over")) return start_transfers(self, due);
        for (const auto& [owner, key] : due) send_transfer(self, owner, key, content_of(key));
        for (const std::string& key : keys) drop_if_moved(self, key);
    }

    void drop_if_moved(context& self, const std::string& key) {
        const bool moves = !owns(self.node(), key) && !view_->owners(key).empty();
        if (!moves || store_.at(key).absent()) return;
        for (const auto& [receiver, pending] : store_.transfers()) {
            if (pending.contains(key)) return;
        }
        store_.put(self.storage(), key, {});
        sync(self);
        note_object(self, key);
    }

    void arm_transfer(context& self) {
        if (transfer_timer_.armed()) return;
        transfer_timer_.reset_backoff();
        transfer_timer_.arm(self);
    }

    void on_message(context& self, const pay_debts&) {
        transfer_timer_.fired();
        const auto transfers = store_.transfers();
        for (const auto& [receiver, pending] : transfers) {
            for (const auto& [key, content] : pending) {
                send_transfer(self, receiver, key, content);
                if (has("forgetful-hint")) store_.remove_transfer(self.storage(), receiver, key);
            }
        }
        if (!store_.transfers().empty()) transfer_timer_.arm(self);
    }

    void on_message(context& self, const hand_over& message) {
        merge_roster(self, message.members);
        merge_object(self, message.key, message.content, self.sender().node);
        self.send(self.sender(), handed_over{message.key, common::digest_of(message.content)},
                  on_transfer);
    }

    void on_message(context& self, const handed_over& ack) {
        const node_id receiver = self.sender().node;
        const object* const pending = store_.find_transfer(receiver, ack.key);
        if (pending == nullptr || common::digest_of(*pending) != ack.digest) return;
        // The receiver assumes that this node has the object. It may have only kept a hint, and
        // have become an owner since then.
        if (owns(self.node(), ack.key)) merge_object(self, ack.key, object(*pending));
        // Not synced: a crash only causes the key to be sent again.
        store_.remove_transfer(self.storage(), receiver, ack.key);
        drop_if_moved(self, ack.key);
        reply_to_waiting(self);
    }

    // ---- comparison of replicas ----------------------------------------------------------------

    void compare_with(context& self, node_id peer) {
        if (!options_.exchange || peer == self.node()) return;
        to_compare_.insert(peer);
        comparing_.erase(peer);  // an outstanding comparison is now stale
        comparison_timer_.reset_backoff();
        arm_comparison(self);
    }

    void arm_comparison(context& self) {
        if (comparison_timer_.armed()) return;
        // Add jitter, so that the first node to compare saves the others the work.
        comparison_timer_.arm(
            self, duration(self.random().between(0, duration(initial_delay / 2).count())));
    }

    [[nodiscard]] digests shared_with(node_id peer, node_id self) const {
        digests shared;
        for (const auto& [key, content] : store_.objects()) {
            if (owns(peer, key) && owns(self, key))
                shared[key] = common::digest_of(content_of(key));
        }
        return shared;
    }

    void on_message(context& self, const compare_again&) {
        comparison_timer_.fired();
        std::erase_if(to_compare_, [this](node_id each) { return !view_->members.has(each); });
        if (to_compare_.empty()) return;
        comparing_ = to_compare_;
        for (const node_id each : to_compare_) {
            self.send(self.peer(each),
                      compare_holdings{shared_with(each, self.node()), view_->members},
                      on_transfer);
        }
        arm_comparison(self);
    }

    void on_message(context& self, const compare_holdings& remote) {
        const node_id peer = self.sender().node;
        merge_roster(self, remote.members);
        const digests local = shared_with(peer, self.node());
        holdings_compared answer{{}, {}, view_->members};
        for (const auto& [key, digest] : local) {
            const auto other = remote.digests.find(key);
            if (other == remote.digests.end() || other->second != digest)
                answer.mine[key] = content_of(key);
        }
        for (const auto& [key, digest] : remote.digests) {
            const auto own = local.find(key);
            if (own == local.end() || own->second != digest) answer.wanted.push_back(key);
        }
        if (answer.mine.empty() && answer.wanted.empty()) to_compare_.erase(peer);
        self.send(self.sender(), answer, on_transfer);
    }

    void on_message(context& self, const holdings_compared& answer) {
        const node_id peer = self.sender().node;
        if (comparing_.erase(peer) != 0) to_compare_.erase(peer);
        merge_roster(self, answer.members);
        for (const auto& [key, content] : answer.mine) merge_object(self, key, content, peer);
        std::vector<key_transfer> due;
        for (const std::string& key : answer.wanted) {
            if (!content_of(key).absent()) due.emplace_back(peer, key);
        }
        start_transfers(self, due);
    }

    // ---- the ring ------------------------------------------------------------------------------

    /// Applies a change of the roster, and starts to transfer the keys whose owners changed.
    void merge_roster(context& self, const roster& update) {
        roster members = view_->members;
        members.merge(update);
        if (members == view_->members) return;
        const ring before = view_->ring;
        view_->set_roster(members);
        view_->has_first_ring = false;
        store_.set_members(self.storage(), members);
        self.storage().sync();
        self.note(ring_is{members});
        std::vector<std::string> moving;
        std::vector<key_transfer> due;
        for (const auto& [key, content] : store_.objects()) {
            if (!owns(self.node(), key)) {
                moving.push_back(key);
                continue;
            }
            const auto old = before.owners(key, options_.replicas);
            for (const node_id owner : view_->owners(key)) {
                const bool is_new = !common::contains(old, owner);
                if (is_new && owner != self.node()) due.emplace_back(owner, key);
            }
        }
        hand_off(self, moving);
        start_transfers(self, due);
        for (const node_id each : members.members()) compare_with(self, each);
    }

    void on_message(context& self, const admit_node& request) {
        roster members = view_->members;
        members.set(request.who, true);
        merge_roster(self, members);
        self.reply(self.caller(), ring_members{view_->members});
    }

    /// The last member cannot leave, because the keys need an owner.
    void on_message(context& self, const retire_node& request) {
        roster members = view_->members;
        members.set(request.who, false);
        if (!members.members().empty()) merge_roster(self, members);
        self.reply(self.caller(), ring_members{view_->members});
    }

    void on_message(context& self, const ring_changed& update) {
        merge_roster(self, update.members);
        waiting_.push_back(self.caller());
        reply_to_waiting(self);
    }

    void reply_to_waiting(context& self) {
        if (!store_.transfers().empty()) return;
        for (const caller& each : std::exchange(waiting_, {}))
            self.reply(each, ring_members{view_->members});
    }

   private:
    /// The initial retry interval for hand-off and comparison.
    static constexpr duration initial_delay = std::chrono::seconds(1);

    [[nodiscard]] bool has(bug defect) const { return options_.planted == defect; }

    shared_view view_;
    const store_options& options_;
    roster initial_roster_;  // used if there is no roster on disk
    local_store store_;
    std::set<node_id> to_compare_;  // peers not compared with since the last change
    std::set<node_id> comparing_;   // those with an outstanding request
    std::vector<caller> waiting_;   // for all transfers to finish
    common::backoff_timer<pay_debts> transfer_timer_{initial_delay};
    common::backoff_timer<compare_again> comparison_timer_{initial_delay};
};

}  // namespace

void spawn_replica(node& here, shared_view view, const roster& first) {
    here.spawn<replica>(replica_name, std::move(view), first);
}

}  // namespace partita::kv
