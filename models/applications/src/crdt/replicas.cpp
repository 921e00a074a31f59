#include "replicas.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace partita::crdt {
namespace {

using common::tell_again;

constexpr std::string_view state_key = "crdt/state";

std::string key_of(std::size_t position) { return "crdt/op/" + std::to_string(position); }

/// The state and client operations that both transports share.
class replica {
   public:
    replica(const object_options& options, std::uint64_t incarnation, std::vector<node_id> peers)
        : options_(options), peers_(std::move(peers)), incarnation_(incarnation) {}

    void on_message(context& self, const client_read&) {
        self.reply(self.caller(), common::client_value{value_of(options_.type, state_.held)});
    }

   protected:
    /// Returns the effect of an update and the note that announces it. If the update is invalid,
    /// replies to the client and returns nullopt.
    std::optional<std::pair<effect, update_made>> admit(context& self, const request& update) {
        const effect change =
            prepared(options_, state_.held, update, {self.node(), state_.dots_used + 1});
        if (const auto reason = refusal(options_.type, change)) {
            self.reply(self.caller(), client_refused{*reason});
            return std::nullopt;
        }
        ++state_.dots_used;
        const update_id id{self.node(), incarnation_, ++update_count_};
        return std::pair(change, update_made{id, update, state_.updates});
    }

    void note_value(context& self) {
        self.note(replica_holds{value_of(options_.type, state_.held), state_.updates});
    }

    object_options options_;
    std::vector<node_id> peers_;
    saved_state state_;
    common::backoff_timer<tell_again> timer_{std::chrono::milliseconds(500)};

   private:
    std::uint64_t incarnation_;
    std::uint64_t update_count_ = 0;  // in this incarnation
};

// ---- transport=state ---------------------------------------------------------------------------

/// A replica that sends its whole state (state-based, CvRDT). It tolerates loss, delay and
/// duplication: merging is idempotent, commutative and associative, and the state is resent until
/// the peer reports an equal one.
class state_replica : public replica {
   public:
    using accepts =
        messages<client_update, client_read, state_is, state_taken, tell_again, common::others_are>;
    using replica::on_message;
    using replica::replica;

    void on_start(context& self) {
        state_ = common::load<saved_state>(self.storage(), state_key).value_or(saved_state{});
        if (options_.has("dots-forgotten")) state_.dots_used = 0;
        digest_ = common::digest_of(state_.held);
        note_value(self);
        arm_if_pending(self);
    }

    void persist(context& self) {
        digest_ = common::digest_of(state_.held);
        common::save(self.storage(), state_key, state_);
    }

    /// A peer that has not reported a digest is assumed to be empty.
    [[nodiscard]] bool is_in_sync(node_id peer) const {
        static const std::uint64_t empty = common::digest_of(contents{});
        const auto entry = digests_.find(peer);
        return digest_ == (entry == digests_.end() ? empty : entry->second);
    }

    void send_state(context& self) {
        for (const node_id each : peers_) {
            if (!is_in_sync(each))
                self.send(self.peer(each), state_is{state_.held, state_.updates});
        }
    }

    void arm_if_pending(context& self) {
        for (const node_id each : peers_) {
            if (!is_in_sync(each)) return timer_.arm(self);
        }
    }

    void on_message(context& self, const client_update& message) {
        const auto admission = admit(self, message.asked);
        if (!admission) return;
        const auto& [change, note] = *admission;
        apply(options_, state_.held, change);
        state_.updates.insert(note.id);
        persist(self);
        self.note(note);
        note_value(self);
        self.reply(self.caller(), common::client_done{});
        timer_.reset_backoff();
        send_state(self);
        arm_if_pending(self);
    }

    void on_message(context& self, const state_is& remote) {
        digests_[self.sender().node] = common::digest_of(remote.held);
        const saved_state before = state_;
        merge(options_, state_.held, remote.held);
        state_.updates.insert(remote.updates.begin(), remote.updates.end());
        if (state_.held != before.held) timer_.reset_backoff();
        if (state_.held != before.held || state_.updates != before.updates) {
            persist(self);
            note_value(self);
        }
        self.send(self.sender(), state_taken{digest_});
        arm_if_pending(self);
    }

    void on_message(context& self, const state_taken& remote) {
        digests_[self.sender().node] = remote.digest;
        arm_if_pending(self);
    }

    void on_message(context& self, const tell_again&) {
        timer_.fired();
        send_state(self);
        arm_if_pending(self);
    }

    /// Received only with dynamic membership.
    void on_message(context& self, const common::others_are& peers) {
        peers_ = peers.near;
        for (const node_id each : peers.fresh) digests_.erase(each);
        if (!peers.fresh.empty()) timer_.arm_soon(self);
    }

   private:
    std::uint64_t digest_ = 0;                  // of state_.held
    std::map<node_id, std::uint64_t> digests_;  // the last that each peer reported
};

// ---- transport=op ------------------------------------------------------------------------------

/// A replica that sends its updates (op-based, CmRDT). Each is applied once, in causal order.
/// Updates are never discarded and are forwarded to peers that lack them, so they spread even if
/// their origin fails.
class op_replica : public replica {
   public:
    using accepts = messages<client_update, client_read, operation_is, operations_taken, tell_again,
                             common::others_are>;
    using replica::on_message;
    using replica::replica;

    void on_start(context& self) {
        while (const auto saved =
                   common::load<operation_is>(self.storage(), key_of(applied_.size() + 1))) {
            apply_update(*saved);
        }
        if (!options_.has("dots-forgotten"))
            state_.dots_used = common::count_of(clock_, self.node());
        note_value(self);
        arm_if_pending(self);
    }

    void apply_update(const operation_is& update) {
        apply(options_, state_.held, update.what);
        common::advance(clock_, update.what.by.node, update.what.by.number);
        state_.updates.insert(update.id);
        applied_.push_back(update);
    }

    void commit_update(context& self, const operation_is& update,
                       const update_made* client_note = nullptr) {
        apply_update(update);
        common::save(self.storage(), key_of(applied_.size()), update);
        if (client_note != nullptr) self.note(*client_note);
        note_value(self);
        timer_.reset_backoff();
    }

    void on_message(context& self, const client_update& message) {
        const auto admission = admit(self, message.asked);
        if (!admission) return;
        const auto& [change, note] = *admission;
        const operation_is update{change, clock_, note.id};
        commit_update(self, update, &note);
        self.reply(self.caller(), common::client_done{});
        self.send_peers(peers_, update);
        arm_if_pending(self);
    }

    /// Returns true if all dependencies of the update have been applied.
    [[nodiscard]] bool is_ready(const operation_is& update) const {
        if (update.what.by.number != common::count_of(clock_, update.what.by.node) + 1)
            return false;
        return options_.has("no-causal-order") || common::includes(clock_, update.after);
    }

    void commit_waiting(context& self) {
        for (;;) {
            const auto next = std::ranges::find_if(
                waiting_, [this](const auto& each) { return is_ready(each.second); });
            if (next == waiting_.end()) return;
            commit_update(self, waiting_.extract(next).mapped());
        }
    }

    void on_message(context& self, const operation_is& update) {
        common::advance(peer_clocks_[self.sender().node], update.what.by.node,
                        update.what.by.number);
        if (!covers(clock_, update.what.by)) {
            waiting_[update.what.by] = update;
            commit_waiting(self);
        } else if (options_.has("applied-twice")) {
            commit_update(self, update);
        }
        self.send(self.sender(), operations_taken{clock_});
        arm_if_pending(self);
    }

    void on_message(context& self, const operations_taken& remote) {
        common::join(peer_clocks_[self.sender().node], remote.applied);
        arm_if_pending(self);
    }

    void arm_if_pending(context& self) {
        for (const node_id each : peers_) {
            if (!common::includes(peer_clocks_[each], clock_)) return timer_.arm(self);
        }
    }

    void on_message(context& self, const tell_again&) {
        timer_.fired();
        for (const node_id peer : peers_) {
            const vector_clock& remote = peer_clocks_[peer];
            for (const operation_is& each : applied_) {
                if (!covers(remote, each.what.by)) self.send(self.peer(peer), each);
            }
        }
        arm_if_pending(self);
    }

    void on_message(context& self, const common::others_are& peers) {
        peers_ = peers.near;
        for (const node_id each : peers.fresh) peer_clocks_.erase(each);
        if (!peers.fresh.empty()) timer_.arm_soon(self);
    }

   private:
    std::vector<operation_is> applied_;  // in this order; all on disk
    vector_clock clock_;                 // of applied_
    std::map<dot, operation_is> waiting_;
    std::map<node_id, vector_clock> peer_clocks_;  // last known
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
