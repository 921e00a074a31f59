#include <partita/applications/causal_broadcast.hpp>

#include <algorithm>
#include <map>
#include <set>

#include <partita/runtime/node.hpp>
#include <partita/schedules/codec.hpp>

#include "../common/clients.hpp"
#include "../common/members.hpp"
#include "../common/notes.hpp"
#include "causal_order.hpp"

namespace partita::causal_broadcast {
namespace {

using common::client_done;
using common::client_values;
using common::tell_again;

constexpr std::string_view broadcaster_name = "causal";

/// Acknowledges all messages up to `clock`.
struct delivered_so_far {
    common::vector_clock clock;
};
PARTITA_MESSAGE(delivered_so_far, clock)

// Between a client and its node.
struct client_broadcast {
    std::string value;
    bool replies = false;  ///< wait for a message from another node
};
PARTITA_MESSAGE(client_broadcast, value, replies)
struct client_read {};
PARTITA_MESSAGE(client_read)

// Notes.
struct message_made {
    message_id id;
    std::string value;
};
PARTITA_MESSAGE(message_made, id, value)
struct message_delivered {
    message_id id;
    std::string value;
};
PARTITA_MESSAGE(message_delivered, id, value)
struct node_started {};
PARTITA_MESSAGE(node_started)

// ---- the actor ---------------------------------------------------------------------------------

std::string key_of(std::size_t position) { return "causal/" + std::to_string(position); }

/// Broadcasts for local clients, delivers in causal order, and forwards delivered messages to peers
/// that lack them. A delivery is synced before it is announced.
class broadcaster {
    struct waiting_reply {
        caller client;
        std::string value;
    };

   public:
    using accepts = messages<client_broadcast, client_read, text, delivered_so_far, tell_again,
                             common::others_are>;

    broadcaster(bug planted, std::uint64_t incarnation, std::vector<node_id> others)
        : bug_(planted), incarnation_(incarnation), peers_(std::move(others)), order_(planted) {}

    void on_start(context& self) {
        while (auto message = common::load<text>(self.storage(), key_of(delivered_.size() + 1))) {
            if (bug_ != "clock-forgotten") order_.deliver(*message);
            delivered_.push_back(std::move(*message));
        }
        self.note(node_started{});
        arm_if_pending(self);
    }

    void deliver(context& self, const text& message) {
        delivered_.push_back(message);
        common::save(self.storage(), key_of(delivered_.size()), message);
        self.note(message_delivered{message.id, message.value});
        unanswered_ = message.from != self.node();
        timer_.reset_backoff();
    }

    void broadcast(context& self, const std::string& value) {
        const text message{self.node(),
                           order_.next(self.node()),
                           value,
                           {self.node(), incarnation_, ++broadcasts_}};
        self.note(message_made{message.id, value});
        order_.deliver(message);
        deliver(self, message);
        self.send_peers(peers_, message);
    }

    void on_message(context& self, const client_broadcast& request) {
        if (request.replies && !unanswered_) {
            replies_.push_back({self.caller(), request.value});
            return;
        }
        broadcast(self, request.value);
        self.reply(self.caller(), client_done{});
        arm_if_pending(self);
    }

    void reply_to_waiting(context& self) {
        if (!unanswered_ || replies_.empty()) return;
        const waiting_reply first = replies_.front();
        replies_.erase(replies_.begin());
        broadcast(self, first.value);
        self.reply(first.client, client_done{});
    }

    void on_message(context& self, const client_read&) {
        client_values all;
        for (const text& each : delivered_) all.values.push_back(each.value);
        self.reply(self.caller(), all);
    }

    void on_message(context& self, const text& message) {
        common::advance(peer_clocks_[self.sender().node], message.from, message.number());
        order_.receive(message);
        while (const auto due = order_.take()) {
            deliver(self, *due);
            reply_to_waiting(self);
        }
        self.send(self.sender(), delivered_so_far{order_.clock()});
        arm_if_pending(self);
    }

    void on_message(context& self, const delivered_so_far& ack) {
        common::join(peer_clocks_[self.sender().node], ack.clock);
        arm_if_pending(self);
    }

    /// Returns the messages that `peer` is not known to have delivered, in causal order.
    [[nodiscard]] std::vector<text> missing_at(node_id peer) const {
        const auto& clock = common::at_or_default(peer_clocks_, peer);
        std::vector<text> all = delivered_;
        std::erase_if(all, [&](const text& each) {
            return each.number() <= common::count_of(clock, each.from);
        });
        return all;
    }

    void arm_if_pending(context& self) {
        if (timer_.armed()) return;
        for (const node_id each : peers_) {
            if (!missing_at(each).empty()) return timer_.arm(self);
        }
    }

    void on_message(context& self, const tell_again&) {
        if (bug_ != "told-once") timer_.fired();
        for (const node_id each : peers_) {
            for (const text& message : missing_at(each)) self.send(self.peer(each), message);
        }
        arm_if_pending(self);
    }

    /// Received only with dynamic membership.
    void on_message(context& self, const common::others_are& peers) {
        peers_ = peers.near;
        for (const node_id each : peers.fresh) peer_clocks_.erase(each);
        if (!peers.fresh.empty()) timer_.arm_soon(self);
    }

   private:
    bug bug_;
    std::uint64_t incarnation_;
    std::vector<node_id> peers_;
    std::uint64_t broadcasts_ = 0;  // in this incarnation
    causal_order order_;
    std::vector<text> delivered_;                          // in this order; all on disk
    std::map<node_id, common::vector_clock> peer_clocks_;  // last known
    bool unanswered_ = false;  // the last delivered message came from another node
    std::vector<waiting_reply> replies_;
    common::backoff_timer<tell_again> timer_{std::chrono::milliseconds(500)};
};

// ---- client commands ---------------------------------------------------------------------------

/// How long the command `reply` waits for a message from another node.
constexpr duration reply_timeout = std::chrono::seconds(3);

response run_broadcast(fiber_context& self, const command& request) {
    const bool replies = request.name == "reply";
    return common::call_local(self, broadcaster_name,
                              client_broadcast{request.arguments[0], replies},
                              replies ? reply_timeout : common::local_timeout);
}

response run_read(fiber_context& self, const command&) {
    return common::call_local<client_values>(self, broadcaster_name, client_read{});
}

// ---- properties --------------------------------------------------------------------------------

using message_ids = std::set<message_id>;

/// The broadcasts and deliveries of a trial up to some event.
struct delivery_log {
    std::set<node_id> up;
    std::map<message_id, std::string> values;
    std::map<node_id, message_ids> delivered;

    void add(const trace& trace, const traced_event& event) {
        if (event.kind == event_kind::crash) up.erase(event.node);
        if (note_in<node_started>(trace, event)) up.insert(event.node);
        if (const auto note = note_in<message_made>(trace, event)) values[note->id] = note->value;
        if (const auto note = note_in<message_delivered>(trace, event))
            delivered[event.node].insert(note->id);
    }
    [[nodiscard]] std::string value_of(const message_id& id) const {
        return values.contains(id) ? values.at(id) : "what nobody sent";
    }
};

delivery_log final_log(const trace& trace) {
    delivery_log log;
    for (const traced_event& each : trace.events()) log.add(trace, each);
    return log;
}

/// Ignores the protocol's clocks. The causes of a message are those that its sender had delivered.
/// Up to the first violation, they include all indirect causes.
std::optional<finding> delivers_in_causal_order(const evidence& trial) {
    delivery_log log;
    std::map<message_id, message_ids> causes;
    for (const traced_event& event : trial.trace.events()) {
        if (const auto note = note_in<message_made>(trial.trace, event))
            causes[note->id] = log.delivered[event.node];
        if (const auto note = note_in<message_delivered>(trial.trace, event)) {
            for (const message_id& cause : causes[note->id]) {
                if (log.delivered[event.node].contains(cause)) continue;
                return finding{"delivered before its cause",
                               event.node.name() + " delivered " + note->value + " before " +
                                   log.value_of(cause) + ", which came before it at " +
                                   note->id.node.name()};
            }
        }
        log.add(trial.trace, event);
    }
    return std::nullopt;
}

std::optional<finding> delivers_once(const evidence& trial) {
    std::map<node_id, message_ids> delivered;
    for (const auto& [node, time, note] : trial.trace.notes<message_delivered>()) {
        if (delivered[node].insert(note.id).second) continue;
        return finding{"delivered twice", node.name() + " delivered " + note.value + " twice"};
    }
    return std::nullopt;
}

std::optional<finding> delivers_only_broadcasts(const evidence& trial) {
    delivery_log log;
    for (const traced_event& event : trial.trace.events()) {
        log.add(trial.trace, event);
        const auto note = note_in<message_delivered>(trial.trace, event);
        if (!note || (log.values.contains(note->id) && log.values[note->id] == note->value))
            continue;
        return finding{"delivered what nobody sent", event.node.name() + " delivered " +
                                                         note->value + ", which nobody broadcast"};
    }
    return std::nullopt;
}

std::optional<finding> all_deliver_the_same(const evidence& trial) {
    delivery_log log = final_log(trial.trace);
    for (const auto& each : log.values) {
        const auto has = [&](node_id node) { return log.delivered[node].contains(each.first); };
        const auto witness = std::ranges::find_if(log.up, has);
        const auto laggard = std::ranges::find_if_not(log.up, has);
        if (witness == log.up.end() || laggard == log.up.end()) continue;
        return finding{"not delivered by all", witness->name() + " delivered " + each.second +
                                                   ", and " + laggard->name() + " never did"};
    }
    return std::nullopt;
}

std::optional<finding> delivers_acknowledged(const evidence& trial) {
    delivery_log log = final_log(trial.trace);
    for (const operation& each : trial.history) {
        const bool sends = each.command.name == "broadcast" || each.command.name == "reply";
        const node_id sender(each.command.node);
        if (!sends || each.response.kind != response_kind::ok || !log.up.contains(sender)) continue;
        const auto matches = [&](const message_id& id) {
            return log.value_of(id) == each.command.arguments[0];
        };
        if (std::ranges::any_of(log.delivered[sender], matches)) continue;
        return finding{
            .kind = "acknowledged message lost",
            .explanation = "'" + to_text(each.command) + "' was acknowledged, and never delivered",
            .citation = {.subject = each.invoked_position}};
    }
    return std::nullopt;
}

void start_node(node& here, const settings& settings) {
    std::vector<node_id> others;
    if (!common::follows_overlay(settings)) others = common::without(nodes_of(settings), here.id());
    here.spawn<broadcaster>(broadcaster_name, bug(settings), here.incarnation(), others);
    common::watch_members(here, settings, broadcaster_name);
}

}  // namespace

application bss() {
    const argument_generator value = one_integer(1, 99);
    return define_application("causal-broadcast")
        .about("causal broadcast by vector clocks (Birman, Schiper, Stephenson 1991)")
        .nodes({.least = 1, .most = 16, .usual = 3})
        .option(bug::option())
        .option(common::members_option())
        .on_start(start_node)
        .model(common::used_values{})
        .command(common::with_new_value(0, {.usage = "broadcast VALUE",
                                            .about = "every node delivers VALUE",
                                            .run = run_broadcast,
                                            .arguments = value}))
        .command(common::with_new_value(0, {.usage = "reply VALUE",
                                            .about = "broadcasts VALUE in reply to another node",
                                            .run = run_broadcast,
                                            .arguments = value}))
        .command({.usage = "read",
                  .about = "returns this node's values in order of delivery",
                  .run = run_read,
                  .arguments = no_arguments()})
        .commands_most(16)
        .clients_most(4)
        .workload({"n1 broadcast 1", "n2 reply 2"})
        .always("causal-order", "no node delivers a message before its causal predecessors",
                delivers_in_causal_order)
        .always("no-duplication", "a node delivers a message once", delivers_once)
        .always("no-creation", "every delivered message was broadcast", delivers_only_broadcasts)
        .always("agreement", "all live nodes eventually deliver the same messages",
                all_deliver_the_same)
        .always("validity", "a live sender has delivered every broadcast that it acknowledged",
                delivers_acknowledged);
}

}  // namespace partita::causal_broadcast
