#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <partita/runtime/node.hpp>

#include "messages.hpp"
#include "store.hpp"

namespace partita::kv {
namespace {

actor_id replica_on(node_id id) { return actor_id::named(id, replica_name); }

/// Runs quorum reads and writes (Gifford 1979) for local clients, as in Dynamo: sends to all owners
/// and replies once a quorum has answered. With atomic=on, a read first stores its result on a
/// write quorum, and a write first fetches the latest timestamp from a read quorum (Attiya,
/// Bar-Noy, Dolev 1995; for several writers Lynch, Shvartsman 1997). An operation may time out, but
/// never reports a definite failure.
class coordinator {
    struct open_operation {
        operation_number id;
        caller client;
        std::string key;
        std::vector<node_id> owners{};
        std::optional<client_write> write{};  // none: a read

        std::set<node_id> responders{};  // owners that answered the read
        std::vector<std::pair<node_id, object>> answers{};
        object found{};  // folded() over the answers

        bool storing = false;
        object content{};            // to be stored
        std::set<node_id> stored{};  // owners that have it, or whose fallback has it
        std::size_t acknowledged = 0;
        std::size_t needed = 0;
        std::set<node_id> replaced{};  // owners that a fallback node replaces

        bool answered = false;
        timer_id fallback_timer{};
        timer_id timeout_timer{};
    };

   public:
    using accepts = messages<client_read, client_write, client_echo, object_found, object_stored,
                             late_replicas, operation_over>;

    explicit coordinator(shared_view view) : view_(std::move(view)), options_(view_->options) {}

    /// Returns null if the operation is closed, or began in an earlier incarnation.
    [[nodiscard]] open_operation* find(const operation_number& id) {
        return id.life == view_->incarnation ? common::lookup(open_, id.number) : nullptr;
    }

    open_operation& begin(context& self, const std::string& key) {
        const std::uint64_t number = ++last_number_;
        open_operation& result = open_[number];
        result.id = {view_->incarnation, number};
        result.client = self.caller();
        result.key = key;
        result.owners = view_->owners(key);
        result.timeout_timer = self.send_after(options_.timeout, operation_over{number});
        return result;
    }

    // ---- reads ---------------------------------------------------------------------------------

    void on_message(context& self, const client_read& request) {
        query_owners(self, begin(self, request.key));
    }

    void query_owners(context& self, open_operation& open) {
        for (const node_id owner : open.owners)
            self.send(replica_on(owner), get_object{open.id, open.key});
    }

    void on_message(context& self, const object_found& reply) {
        open_operation* const entry = find(reply.of);
        if (entry == nullptr) return;
        open_operation& open = *entry;
        const node_id replica = self.sender().node;
        if (!open.responders.insert(replica).second && !has("duplicate-acks")) return;
        open.answers.emplace_back(replica, reply.found);
        view_->clock.observe(reply.found);
        const std::size_t needed = std::min(options_.read_quorum, open.owners.size());
        if (open.answers.size() <= needed)
            open.found = folded(options_.versions, open.found, reply.found);
        if (open.answers.size() == needed) on_read_quorum(self, open);
        finish_if_complete(self, open);
    }

    /// Called when a read quorum has replied.
    void on_read_quorum(context& self, open_operation& open) {
        if (open.write) {
            common::join(past_[open.key], past_of(open.found));
            return write(self, open, written_last(open.found).time);
        }
        if (options_.atomic && !has("no-write-back")) return write_back(self, open);
        answer(self, open);
    }

    /// Stores a read's result on a write quorum before replying; otherwise the next read may miss
    /// it.
    void write_back(context& self, open_operation& open) {
        open.content = open.found;
        for (const auto& [node, content] : open.answers) {
            if (covers(options_.versions, content, open.content)) open.stored.insert(node);
        }
        open.acknowledged = open.stored.size();
        put(self, open);
    }

    void on_message(context& self, const client_echo& request) {
        const auto owners = view_->owners(request.text);
        if (!owners.empty())
            self.send(replica_on(owners.front()), echo{request.text, self.caller()});
    }

    // ---- writes --------------------------------------------------------------------------------

    void on_message(context& self, const client_write& request) {
        open_operation& open = begin(self, request.key);
        open.write = request;
        open.fallback_timer = self.send_after(options_.timeout / 2, late_replicas{open.id.number});
        if (options_.atomic && !has("no-query")) return query_owners(self, open);
        write(self, open, 0);
    }

    void write(context& self, open_operation& open, std::int64_t latest) {
        const std::int64_t clock = view_->clock.next(self.now());
        // An atomic store uses one more than the latest time it has seen. It needs the clock only
        // if its read may have missed a write: with small quorums, or while keys move.
        const bool has_seen_all = view_->has_first_ring &&
                                  options_.read_quorum + options_.write_quorum > options_.replicas;
        last_time_ = options_.atomic && has_seen_all ? after(std::max(last_time_, latest)) : clock;
        const timestamp time{last_time_, view_->incarnation, self.node()};
        version_vector& past = past_[open.key];
        // Use the clock, so that the count keeps increasing after a restart loses it.
        std::uint64_t& count = past[self.node()];
        count = std::max(count + 1, static_cast<std::uint64_t>(clock));
        version update{open.write->deletes ? "" : open.write->value, open.write->deletes, time,
                       past, 0};
        if (options_.versions == versioning::timestamps) update.past.clear();
        if (options_.checksum) seal(update, open.key);
        self.note(version_made{open.key, update});
        open.content = object{{std::move(update)}};
        put(self, open);
    }

    void put(context& self, open_operation& open) {
        open.storing = true;
        // Require at least one acknowledgement, so that a write to an empty ring cannot succeed.
        open.needed = std::clamp<std::size_t>(options_.write_quorum, 1,
                                              std::max<std::size_t>(open.owners.size(), 1));
        if (open.acknowledged >= open.needed) return answer(self, open);
        for (const node_id owner : open.owners) {
            if (open.stored.contains(owner)) continue;
            self.send(replica_on(owner), put_object{open.id, open.key, open.content, node_id{}});
        }
    }

    void on_message(context& self, const object_stored& ack) {
        open_operation* const entry = find(ack.of);
        if (entry == nullptr) return;
        open_operation& open = *entry;
        const bool is_hint = ack.hinted != node_id{};
        // A hint does not count toward the quorum in an atomic store, or if the coordinator keeps
        // it as a last resort.
        if (is_hint && (!open.replaced.contains(ack.hinted) || options_.atomic)) return;
        const bool is_new = open.stored.insert(is_hint ? ack.hinted : self.sender().node).second;
        if (is_new || has("duplicate-acks")) ++open.acknowledged;
        if (!open.answered && open.acknowledged >= open.needed) answer(self, open);
        finish_if_complete(self, open);
    }

    /// After half the timeout, fallback nodes replace owners that have not replied (Dynamo, 4.6).
    void on_message(context& self, const late_replicas& timer) {
        const auto it = open_.find(timer.number);
        if (it == open_.end() || !it->second.storing) return;
        open_operation& open = it->second;
        if (has("shrinking-quorum")) {
            open.needed = open.acknowledged;
            if (!open.answered && open.needed != 0) answer(self, open);
        }
        if (!options_.handoff) return;
        const auto fallbacks = view_->ring.fallbacks(open.key, options_.replicas);
        auto next = fallbacks.begin();
        for (const node_id owner : open.owners) {
            if (open.stored.contains(owner) || next == fallbacks.end()) continue;
            open.replaced.insert(owner);
            send_hint(self, open, owner, *next++);
        }
    }

    void send_hint(context& self, open_operation& open, node_id owner, node_id holder) {
        self.send(replica_on(holder), put_object{open.id, open.key, open.content, owner});
    }

    // ---- completion ----------------------------------------------------------------------------

    void answer(context& self, open_operation& open) {
        open.answered = true;
        if (open.write) return self.reply(open.client, client_done{});
        common::join(past_[open.key], past_of(open.found));
        self.reply(open.client, client_value{open.found});
    }

    /// Closes the operation once no relevant reply is outstanding.
    void finish_if_complete(context& self, const open_operation& open) {
        const bool all_known = open.responders.size() == open.owners.size();
        const bool all_stored = open.stored.size() == open.owners.size();
        if (!open.answered || !(open.write ? all_stored : all_known)) return;
        if (!open.write) repair_stale(self, open);
        self.cancel(open.timeout_timer);
        self.cancel(open.fallback_timer);
        open_.erase(open_.find(open.id.number));
    }

    void on_message(context& self, const operation_over& timer) {
        const auto it = open_.find(timer.number);
        if (it == open_.end()) return;
        open_operation& open = it->second;
        if (!open.answered) self.reply(open.client, client_timeout{});
        if (!open.write) repair_stale(self, open);
        if (open.write && open.storing && options_.handoff) {
            for (const node_id owner : open.owners) {
                if (!open.stored.contains(owner)) send_hint(self, open, owner, self.node());
            }
        }
        open_.erase(it);
    }

    void repair_stale(context& self, const open_operation& open) {
        if (!options_.repair) return;
        const versioning mode = options_.versions;
        object latest;
        for (const auto& [node, content] : open.answers) latest = merged(mode, latest, content);
        for (const auto& [node, content] : open.answers) {
            if (!covers(mode, content, latest))
                self.send(replica_on(node), repair_object{open.key, latest});
        }
    }

   private:
    [[nodiscard]] bool has(bug defect) const { return options_.planted == defect; }

    shared_view view_;
    const store_options& options_;
    std::uint64_t last_number_ = 0;
    std::int64_t last_time_ = 0;
    std::map<std::uint64_t, open_operation> open_;  // by number
    std::map<std::string, version_vector> past_;    // by key: read or written by local clients
};

}  // namespace

void spawn_coordinator(node& here, shared_view view) {
    here.spawn<coordinator>(coordinator_name, std::move(view));
}

}  // namespace partita::kv
