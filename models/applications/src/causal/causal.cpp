#include <partita/applications/causal_broadcast.hpp>

#include <algorithm>
#include <set>

#include <partita/runtime/node.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/list.hpp>

#include "../common/clients.hpp"
#include "../common/notes.hpp"
#include "broadcaster.hpp"

namespace partita::causal_broadcast {
namespace {

// ---- client commands ---------------------------------------------------------------------------

/// The local node replies immediately unless it is paused or down.
constexpr duration patience = std::chrono::seconds(20);
/// How long a reply waits for something to answer.
constexpr duration reply_patience = std::chrono::seconds(3);

response run_broadcast(fiber_context& self, const command& request) {
    const bool replies = request.name == "reply";
    const client_broadcast message{request.arguments[0], replies};
    return common::ok_or_timeout(self.call<client_done>(self.local(broadcaster_name), message,
                                                        replies ? reply_patience : patience)
                                     .has_value());
}

response run_read(fiber_context& self, const command&) {
    const auto found =
        self.call<client_values>(self.local(broadcaster_name), client_read{}, patience);
    return found ? response::ok("{" + joined(found->values, " ") + "}")
                 : response::unknown("timeout");
}

// ---- properties --------------------------------------------------------------------------------

using ids = std::set<message_id>;

/// One delivery, with what the node had delivered before it, and what happened before the message.
struct delivery {
    node_id at;
    message_delivered what;
    const ids& before;
    const ids& past;
};

/// Derives happens-before from the notes of a trial, without using the protocol's clocks. All that
/// a node has delivered or broadcast precedes its later broadcasts.
class happens_before {
   public:
    using visit = std::function<std::optional<finding>(const delivery&)>;

    explicit happens_before(const trace& trace) : trace_(trace) {}

    std::optional<finding> check(const visit& each_delivery) {
        for (const traced_event& each : trace_.events()) {
            if (each.kind == event_kind::crash) up_.erase(each.node);
            if (common::note_in<node_started>(trace_, each)) up_.insert(each.node);
            if (const auto note = common::note_in<message_made>(trace_, each)) {
                past_[note->id] = node_past_[each.node];
                values_[note->id] = note->value;
            }
            const auto message = common::note_in<message_delivered>(trace_, each);
            if (!message) continue;
            const ids& past = past_[message->id];
            if (auto violation = each_delivery({each.node, *message, delivered_[each.node], past}))
                return violation;
            node_past_[each.node].insert(past.begin(), past.end());
            node_past_[each.node].insert(message->id);
            delivered_[each.node].insert(message->id);
        }
        return std::nullopt;
    }
    [[nodiscard]] const std::set<node_id>& up() const { return up_; }
    [[nodiscard]] const ids& delivered(node_id node) { return delivered_[node]; }
    [[nodiscard]] const std::map<message_id, std::string>& values() const { return values_; }
    [[nodiscard]] std::string value_of(const message_id& id) const {
        const auto found = values_.find(id);
        return found == values_.end() ? "what nobody sent" : found->second;
    }

   private:
    const trace& trace_;
    std::set<node_id> up_;
    std::map<message_id, ids> past_;
    std::map<message_id, std::string> values_;
    std::map<node_id, ids> node_past_;  // the causal past of each node
    std::map<node_id, ids> delivered_;
};

std::optional<finding> delivers_in_causal_order(const evidence& trial) {
    happens_before order(trial.trace);
    return order.check([&](const delivery& delivery) -> std::optional<finding> {
        for (const message_id& each : delivery.past) {
            if (delivery.before.contains(each)) continue;
            return finding{"delivered before its cause",
                           delivery.at.name() + " delivered " + delivery.what.value + " before " +
                               order.value_of(each) + ", which came before it at " +
                               delivery.what.id.node.name()};
        }
        return std::nullopt;
    });
}

std::optional<finding> delivers_once(const evidence& trial) {
    happens_before order(trial.trace);
    return order.check([](const delivery& delivery) -> std::optional<finding> {
        if (!delivery.before.contains(delivery.what.id)) return std::nullopt;
        return finding{"delivered twice",
                       delivery.at.name() + " delivered " + delivery.what.value + " twice"};
    });
}

std::optional<finding> delivers_what_was_made(const evidence& trial) {
    happens_before order(trial.trace);
    return order.check([&](const delivery& delivery) -> std::optional<finding> {
        const auto entry = order.values().find(delivery.what.id);
        if (entry != order.values().end() && entry->second == delivery.what.value)
            return std::nullopt;
        return finding{
            "delivered what nobody sent",
            delivery.at.name() + " delivered " + delivery.what.value + ", which nobody broadcast"};
    });
}

std::optional<finding> all_deliver_the_same(const evidence& trial) {
    happens_before order(trial.trace);
    (void)order.check([](const delivery&) { return std::nullopt; });
    for (const auto& each : order.values()) {
        const auto has = [&](node_id node) { return order.delivered(node).contains(each.first); };
        const auto witness = std::find_if(order.up().begin(), order.up().end(), has);
        if (witness == order.up().end()) continue;
        const auto laggard = std::find_if_not(order.up().begin(), order.up().end(), has);
        if (laggard == order.up().end()) continue;
        return finding{"not delivered by all", witness->name() + " delivered " + each.second +
                                                   ", and " + laggard->name() + " never did"};
    }
    return std::nullopt;
}

std::optional<finding> keeps_what_it_acknowledged(const evidence& trial) {
    happens_before order(trial.trace);
    (void)order.check([](const delivery&) { return std::nullopt; });
    for (const operation& each : trial.history) {
        const bool sends = each.command.name == "broadcast" || each.command.name == "reply";
        const node_id sender(each.command.node);
        if (!sends || each.response.kind != response_kind::ok || !order.up().contains(sender))
            continue;
        const ids& deliveries = order.delivered(sender);
        const auto matches = [&](const message_id& id) {
            return order.value_of(id) == each.command.arguments[0];
        };
        if (std::any_of(deliveries.begin(), deliveries.end(), matches)) continue;
        return finding{"acknowledged message lost",
                       "'" + to_text(each.command) + "' was acknowledged, and never delivered"};
    }
    return std::nullopt;
}

void start_node(node& here, const settings& settings) {
    const bool follows = common::follows_overlay(settings);
    std::vector<node_id> others;
    if (!follows) others = common::others_of(here.id(), settings);
    here.spawn<broadcaster>(broadcaster_name, bug(settings), here.incarnation(), others);
    if (follows) here.spawn<common::member_watch>("", here, broadcaster_name);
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
                                            .about = "the same, in answer to what another sent",
                                            .run = run_broadcast,
                                            .arguments = value}))
        .command({.usage = "read",
                  .about = "what this node has delivered, in order",
                  .run = run_read,
                  .arguments = no_arguments()})
        .commands_most(16)
        .clients_most(4)
        .workload({"n1 broadcast 1", "n2 reply 2"})
        .always("causal-order", "no node delivers a message before its causal predecessors",
                delivers_in_causal_order)
        .always("no-duplication", "a node delivers a message once", delivers_once)
        .always("no-creation", "only what was broadcast is delivered", delivers_what_was_made)
        .always("agreement", "in the end all that are up have delivered the same",
                all_deliver_the_same)
        .always("validity", "a sender that is up has delivered what it acknowledged",
                keeps_what_it_acknowledged);
}

}  // namespace partita::causal_broadcast
