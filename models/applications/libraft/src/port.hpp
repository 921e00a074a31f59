#pragma once

#include <algorithm>
#include <deque>
#include <functional>

#include <common/replicas.hpp>
#include <partita/runtime/foreign.hpp>

#include "messages.hpp"

namespace partita::libraft {

/// Owns a node's `struct raft` and implements `struct raft_io` on Partita. The derived class
/// supplies the state machine.
class port : public foreign_actor {
   public:
    template <typename... More>
    using messages_and =
        messages<append_entries, install_snapshot, raft_request_vote, raft_request_vote_result,
                 raft_append_entries_result, raft_timeout_now, foreign_timer, written, More...>;
    using foreign_actor::on_message;

    template <typename Plain>
    void on_message(context& ctx, const Plain& rpc) {
        const auto& row = std::get<plain_rpc<Plain>>(plain_rpcs);
        receive(ctx, row.type, [&](raft_message& message) { message.*row.member = rpc; });
    }
    void on_message(context& ctx, const append_entries& rpc) {
        receive(ctx, RAFT_IO_APPEND_ENTRIES, [&](raft_message& message) {
            const auto count = static_cast<unsigned>(rpc.entries.size());
            message.append_entries = {rpc.term,          rpc.prev_log_index,      rpc.prev_log_term,
                                      rpc.leader_commit, entries_of(rpc.entries), count};
        });
    }
    void on_message(context& ctx, const install_snapshot& rpc) {
        receive(ctx, RAFT_IO_INSTALL_SNAPSHOT, [&](raft_message& message) {
            const auto& [index, term, members, members_index, data] = rpc.snapshot;
            message.install_snapshot = {rpc.term,      index,          term, members_of(members),
                                        members_index, buffer_of(data)};
        });
    }

   protected:
    /// `write_time` is added to the disk latency of each write.
    port(raft_fsm& machine, duration write_time) : machine_(machine), write_time_(write_time) {
        static raft_heap heap{nullptr,
                              callback<&allocate>,
                              callback<&release>,
                              callback<&allocate_cleared>,
                              callback<&resize>,
                              nullptr,
                              nullptr};
        raft_heap_set(&heap);
        io_.version = 1;
        io_.init = [](raft_io*, raft_id, const char*) { return 0; };
        io_.load = callback<&port::load>;
        io_.start = callback<&port::start>;
        io_.bootstrap = callback<&port::bootstrap>;
        io_.set_term = callback<&port::set_term>;
        io_.set_vote = callback<&port::set_vote>;
        io_.send = callback<&port::send>;
        io_.append = callback<&port::append>;
        io_.truncate = callback<&port::truncate>;
        io_.snapshot_put = callback<&port::put_snapshot>;
        io_.snapshot_get = callback<&port::get_snapshot>;
        io_.time = callback<&port::time>;
        io_.random = callback<&port::random>;
    }

    /// Must be called within enter(). The first `voters` nodes start as voters, the rest as
    /// standbys. `configure` may call the library's setters. Requires: `nodes` is the same on all
    /// nodes, because server ids are indexes into it. The overlay's initial view is unsuitable: a
    /// node that starts alone would elect itself.
    template <typename Configure>
    void begin(std::vector<node_id> nodes, std::size_t voters, Configure configure) {
        std::sort(nodes.begin(), nodes.end());
        nodes_ = std::move(nodes);
        const auto log = common::load<stored_log>(self().storage(), "log");
        disk_ = log.value_or(stored_log{});
        ballot_ = common::load<ballot>(self().storage(), "ballot").value_or(ballot{});
        const std::string name = self().node().name();
        check(raft_init(&raft_, &io_, &machine_, id_of(self().node()), name.c_str()));
        configure(&raft_);
        member_list all;
        for (const node_id each : nodes_)
            all.emplace_back(each, all.size() < voters ? RAFT_VOTER : RAFT_STANDBY);
        const raft_configuration first = members_of(all);
        if (!log) check(raft_bootstrap(&raft_, &first));
        check(raft_start(&raft_));
    }
    [[nodiscard]] raft_id id_of(node_id node) const { return common::index_of(nodes_, node) + 1; }
    struct raft raft_ {};

   private:
    [[nodiscard]] raft_configuration members_of(const member_list& members) const {
        raft_configuration result{nullptr, 0};
        for (const auto& [node, role] : members)
            check(raft_configuration_add(&result, id_of(node), node.name().c_str(), role));
        return result;
    }

    // ---- time, randomness and the network ----

    int start(unsigned period_ms, raft_io_tick_cb tick, raft_io_recv_cb receive_function) {
        receive_ = receive_function;
        const duration period = std::chrono::milliseconds(period_ms);
        tick_ = [=, this] {
            after(period, tick_);
            tick(&io_);
        };
        after(duration(self().random().between(0, period.count())), tick_);  // stagger the nodes
        return 0;
    }
    raft_time time() {
        return static_cast<raft_time>(self().now().time_since_epoch() /
                                      std::chrono::milliseconds(1));
    }
    int random(int least, int end) {
        return static_cast<int>(self().random().between(least, end - 1));
    }
    template <typename Fill>
    void receive(context& ctx, unsigned short type, Fill fill) {
        enter(ctx, [&, this] {
            const std::string address = ctx.sender().node.name();
            raft_message message{type, id_of(ctx.sender().node), address.c_str(), {}};
            fill(message);
            receive_(&io_, &message);
        });
    }
    int send(raft_io_send* request, const raft_message* rpc, raft_io_send_cb done) {
        if (rpc->server_address == nullptr) {
            self().note(sent_to_nobody{rpc->type});
            return RAFT_NOCONNECTION;
        }
        if (done != nullptr) put_off([=] { done(request, 0); });  // null for TimeoutNow
        const actor_id peer = self().peer(node_id(rpc->server_address));
        const auto send_plain = [&](const auto& row) {
            if (rpc->type == row.type) self().send(peer, rpc->*row.member);
        };
        std::apply([&](const auto&... rows) { (send_plain(rows), ...); }, plain_rpcs);
        if (rpc->type == RAFT_IO_APPEND_ENTRIES) self().send(peer, message_of(rpc->append_entries));
        if (rpc->type == RAFT_IO_INSTALL_SNAPSHOT)
            self().send(peer, message_of(rpc->install_snapshot));
        return 0;
    }

    // ---- the disk ----

    struct disk_change {
        std::function<void(stored_log&)> apply;
        std::function<void(int error)> done{};
    };
    /// Adapts a callback of the library, which may be null.
    template <typename Request>
    static auto completion(Request* request, void (*done)(Request*, int)) {
        return [=](int error) {
            if (done != nullptr) done(request, error);
        };
    }

    /// Writes changes in order. A failed change is dropped, unless it has no callback; then it is
    /// included in the next write.
    int change_disk(disk_change change) {
        changes_.push_back(std::move(change));
        if (changes_.size() == 1) write_next();
        return 0;
    }
    void write_next() {
        if (changes_.empty()) return;
        after(write_time_, [this] {
            stored_log next = disk_;
            changes_.front().apply(next);
            write_disk({{"log", common::to_bytes(next)}},
                       [=, this](std::optional<disk_error> error) {
                           const auto done = std::move(changes_.front().done);
                           if (!error || !done) disk_ = next;
                           changes_.pop_front();
                           write_next();
                           if (done) done(error ? RAFT_IOERR : 0);
                       });
        });
    }
    int load(raft_term* term, raft_id* vote, raft_snapshot** saved, raft_index* first,
             raft_entry** entries, std::size_t* count) {
        *term = ballot_.term;
        *vote = ballot_.vote;
        *saved = last_snapshot();
        *first = disk_.first;
        *entries = entries_of(disk_.entries);
        *count = disk_.entries.size();
        return 0;
    }
    int bootstrap(const raft_configuration* members) {
        raft_buffer bytes;
        check(raft_configuration_encode(members, &bytes));
        disk_.entries = {{1, RAFT_CHANGE, text_of(bytes)}};
        self().storage().put("log", common::to_bytes(disk_));
        return set_term(1);
    }
    int set_term(raft_term term) {
        ballot_.term = term;
        return set_vote(0);
    }
    int set_vote(raft_id vote) {
        ballot_.vote = vote;
        common::save(self().storage(), "ballot", ballot_);
        return 0;
    }
    int append(raft_io_append* request, const raft_entry* entries, unsigned count,
               raft_io_append_cb done) {
        const auto add = [more = entries_of(entries, count)](stored_log& log) {
            log.entries.insert(log.entries.end(), more.begin(), more.end());
        };
        return change_disk({add, completion(request, done)});
    }
    int truncate(raft_index index) {
        return change_disk({[=](stored_log& log) {
            log.entries.resize(std::min<std::size_t>(log.entries.size(), index - log.first));
        }});
    }
    /// The log keeps `trailing` entries before the snapshot; 0 discards the whole log.
    int put_snapshot(unsigned trailing, raft_io_snapshot_put* request, const raft_snapshot* source,
                     raft_io_snapshot_put_cb done) {
        const snapshot copy{source->index, source->term, members_in(source->configuration),
                            source->configuration_index, text_of(*source->bufs)};
        const auto replace = [=](stored_log& log) {
            log.snapshot = copy;
            if (trailing == 0) {
                log.entries.clear();
                log.first = copy.index + 1;
            }
            for (; log.first + trailing <= copy.index; ++log.first)
                log.entries.erase(log.entries.begin());
        };
        return change_disk({replace, completion(request, done)});
    }
    int get_snapshot(raft_io_snapshot_get* request, raft_io_snapshot_get_cb done) {
        after(write_time_, [=, this] {
            done(request, last_snapshot(), disk_.snapshot.index == 0 ? RAFT_NOTFOUND : 0);
        });
        return 0;
    }
    raft_snapshot* last_snapshot() {
        const auto& [index, term, members, members_index, data] = disk_.snapshot;
        if (index == 0) return nullptr;
        auto* const buffer = new (allocate(sizeof(raft_buffer))) raft_buffer(buffer_of(data));
        return new (allocate(sizeof(raft_snapshot)))
            raft_snapshot{index, term, members_of(members), members_index, buffer, 1};
    }

    std::vector<node_id> nodes_;
    raft_io io_{};
    raft_fsm& machine_;
    std::function<void()> tick_;
    raft_io_recv_cb receive_ = nullptr;
    ballot ballot_;
    stored_log disk_;
    duration write_time_;
    std::deque<disk_change> changes_;  // the first is being written
};

}  // namespace partita::libraft
