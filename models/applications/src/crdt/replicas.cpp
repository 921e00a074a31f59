#include "replicas.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace partita::crdt {
namespace {

constexpr std::string_view state_key = "crdt/state";

std::string key_of(std::size_t position) { return "crdt/op/" + std::to_string(position); }

// ---- transport=state ---------------------------------------------------------------------------

/// A replica that sends its whole state (state-based, CvRDT). It tolerates loss, delay and
/// duplication: merging is idempotent, commutative and associative, and the state is resent until
/// the peer reports an equal one.
class state_replica {
   public:
    using accepts =
        messages<client_update, client_read, state_is, state_taken, tell_again, common::others_are>;

    state_replica(const object_options& options, std::uint64_t incarnation,
                  std::vector<node_id> others)
        : options_(options), incarnation_(incarnation), others_(std::move(others)) {}

    void on_start(context& self) {
        state_ = common::kept_at<saved_state>(self.storage(), state_key).value_or(saved_state{});
        if (options_.has("dots-forgotten")) state_.dots_used = 0;
        digest_ = common::digest_of(state_.held);
        self.note(replica_holds{value_of(options_.type, state_.held), state_.updates});
        arm_unless_equal(self);
    }

    /// Persists the state, then notes the client's update, if any.
    void keep(context& self, const update_made* by_client = nullptr) {
        digest_ = common::digest_of(state_.held);
        common::save(self.storage(), state_key, state_);
        if (by_client != nullptr) self.note(*by_client);
        self.note(replica_holds{value_of(options_.type, state_.held), state_.updates});
    }

    /// A peer that has not reported a digest is assumed to be empty.
    [[nodiscard]] bool holds_the_same(node_id peer) const {
        static const std::uint64_t empty = common::digest_of(contents{});
        const auto entry = digests_.find(peer);
        return digest_ == (entry == digests_.end() ? empty : entry->second);
    }

    void tell(context& self) {
        for (const node_id each : others_) {
            if (!holds_the_same(each))
                self.send(self.peer(each), state_is{state_.held, state_.updates});
        }
    }

    void arm_unless_equal(context& self) {
        for (const node_id each : others_) {
            if (!holds_the_same(each)) return timer_.arm(self);
        }
    }

    void on_message(context& self, const client_update& message) {
        const effect change =
            prepared(options_, state_.held, message.asked, {self.node(), state_.dots_used + 1});
        if (const auto reason = refusal(options_.type, change))
            return self.reply(self.caller(), client_refused{*reason});
        ++state_.dots_used;
        const update_id id{self.node(), incarnation_, ++updates_made_};
        const update_made by_client{id, message.asked, state_.updates};
        apply(options_, state_.held, change);
        state_.updates.insert(id);
        keep(self, &by_client);
        self.reply(self.caller(), client_done{});
        timer_.hurry();
        tell(self);
        arm_unless_equal(self);
    }

    void on_message(context& self, const client_read&) {
        self.reply(self.caller(), client_value{value_of(options_.type, state_.held)});
    }

    void on_message(context& self, const state_is& remote) {
        digests_[self.sender().node] = common::digest_of(remote.held);
        const saved_state before = state_;
        merge(options_, state_.held, remote.held);
        state_.updates.insert(remote.updates.begin(), remote.updates.end());
        if (state_.held != before.held) timer_.hurry();
        if (state_.held != before.held || state_.updates != before.updates) keep(self);
        self.send(self.sender(), state_taken{digest_});
        arm_unless_equal(self);
    }

    void on_message(context& self, const state_taken& remote) {
        digests_[self.sender().node] = remote.digest;
        arm_unless_equal(self);
    }

    void on_message(context& self, const tell_again&) {
        timer_.fired();
        tell(self);
        arm_unless_equal(self);
    }

    /// Received only with dynamic membership.
    void on_message(context& self, const common::others_are& peers) {
        others_ = peers.near;
        for (const node_id each : peers.fresh) digests_.erase(each);
        if (!peers.fresh.empty()) timer_.arm_soon(self);
    }

   private:
    object_options options_;
    std::uint64_t incarnation_;
    std::vector<node_id> others_;
    std::uint64_t updates_made_ = 0;  // in this incarnation
    saved_state state_;
    std::uint64_t digest_ = 0;                  // of what state_ holds
    std::map<node_id, std::uint64_t> digests_;  // of what others hold, as last heard
    common::slowing_timer<tell_again> timer_{std::chrono::milliseconds(500)};
};

// ---- transport=op ------------------------------------------------------------------------------

/// A replica that sends its updates (op-based, CmRDT). Each is applied once, in causal order.
/// Updates are never discarded and are forwarded to peers that lack them, so they spread even if
/// their origin fails.
class op_replica {
   public:
    using accepts = messages<client_update, client_read, operation_is, operations_taken, tell_again,
                             common::others_are>;

    op_replica(const object_options& options, std::uint64_t incarnation,
               std::vector<node_id> others)
        : options_(options), incarnation_(incarnation), others_(std::move(others)) {}

    void on_start(context& self) {
        while (const auto saved =
                   common::kept_at<operation_is>(self.storage(), key_of(applied_.size() + 1))) {
            take(*saved);
        }
        dots_used_ = options_.has("dots-forgotten") ? 0 : common::count_of(clock_, self.node());
        say(self);
        arm_if_pending(self);
    }

    void take(const operation_is& update) {
        apply(options_, held_, update.what);
        clock_[update.what.by.node] = std::max(clock_[update.what.by.node], update.what.by.number);
        updates_.insert(update.id);
        applied_.push_back(update);
    }

    void say(context& self) { self.note(replica_holds{value_of(options_.type, held_), updates_}); }

    void carry_out(context& self, const operation_is& update,
                   const update_made* by_client = nullptr) {
        take(update);
        common::save(self.storage(), key_of(applied_.size()), update);
        if (by_client != nullptr) self.note(*by_client);
        say(self);
        timer_.hurry();
    }

    void on_message(context& self, const client_update& message) {
        const effect change =
            prepared(options_, held_, message.asked, {self.node(), dots_used_ + 1});
        if (const auto reason = refusal(options_.type, change))
            return self.reply(self.caller(), client_refused{*reason});
        ++dots_used_;
        const operation_is update{change, clock_, {self.node(), incarnation_, ++updates_made_}};
        const update_made by_client{update.id, message.asked, updates_};
        carry_out(self, update, &by_client);
        self.reply(self.caller(), client_done{});
        self.send_peers(others_, update);
        arm_if_pending(self);
    }

    void on_message(context& self, const client_read&) {
        self.reply(self.caller(), client_value{value_of(options_.type, held_)});
    }

    /// Returns true if all dependencies of the update have been applied.
    [[nodiscard]] bool is_due(const operation_is& update) const {
        if (update.what.by.number != common::count_of(clock_, update.what.by.node) + 1)
            return false;
        return options_.has("no-causal-order") || common::includes(clock_, update.after);
    }

    void carry_out_waiting(context& self) {
        const auto due = [this](const auto& each) { return is_due(each.second); };
        for (auto next = std::ranges::find_if(waiting_, due); next != waiting_.end();
             next = std::ranges::find_if(waiting_, due)) {
            const operation_is update = next->second;
            waiting_.erase(next);
            carry_out(self, update);
        }
    }

    void on_message(context& self, const operation_is& update) {
        vector_clock& remote = peer_clocks_[self.sender().node];
        remote[update.what.by.node] = std::max(remote[update.what.by.node], update.what.by.number);
        if (!covers(clock_, update.what.by)) {
            waiting_[update.what.by] = update;
            carry_out_waiting(self);
        } else if (options_.has("applied-twice")) {
            carry_out(self, update);
        }
        self.send(self.sender(), operations_taken{clock_});
        arm_if_pending(self);
    }

    void on_message(context& self, const operations_taken& remote) {
        common::join(peer_clocks_[self.sender().node], remote.applied);
        arm_if_pending(self);
    }

    void arm_if_pending(context& self) {
        for (const node_id each : others_) {
            if (!common::includes(peer_clocks_[each], clock_)) return timer_.arm(self);
        }
    }

    void on_message(context& self, const tell_again&) {
        timer_.fired();
        for (const node_id peer : others_) {
            const vector_clock& remote = peer_clocks_[peer];
            for (const operation_is& each : applied_) {
                if (!covers(remote, each.what.by)) self.send(self.peer(peer), each);
            }
        }
        arm_if_pending(self);
    }

    void on_message(context& self, const common::others_are& peers) {
        others_ = peers.near;
        for (const node_id each : peers.fresh) peer_clocks_.erase(each);
        if (!peers.fresh.empty()) timer_.arm_soon(self);
    }

   private:
    object_options options_;
    std::uint64_t incarnation_;
    std::vector<node_id> others_;
    std::uint64_t updates_made_ = 0;  // in this incarnation
    std::uint64_t dots_used_ = 0;
    contents held_;
    update_ids updates_;
    std::vector<operation_is> applied_;  // in this order; all on disk
    vector_clock clock_;                 // of applied_
    std::map<dot, operation_is> waiting_;
    std::map<node_id, vector_clock> peer_clocks_;  // last known
    common::slowing_timer<tell_again> timer_{std::chrono::milliseconds(500)};
};

}  // namespace

void start_node(node& here, const settings& settings, const object_options& options) {
    std::vector<node_id> others;
    if (!common::follows_overlay(settings))
        others = common::neighbours_of(here.id(), *common::shared_nodes_of(settings));
    if (options.transport == transport_kind::state) {
        here.spawn<state_replica>(replica_name, options, here.incarnation(), others);
    } else {
        here.spawn<op_replica>(replica_name, options, here.incarnation(), others);
    }
    common::watch_members(here, settings, replica_name);
}

}  // namespace partita::crdt
