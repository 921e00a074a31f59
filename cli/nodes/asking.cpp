#include <cli/nodes/asking.hpp>

#include <algorithm>
#include <exception>
#include <optional>
#include <set>
#include <utility>

#include <partita/runtime/names.hpp>
#include <partita/runtime/node.hpp>
#include <partita/runtime/overlay.hpp>
#include <partita/runtime/overlay_change.hpp>
#include <partita/text/list.hpp>

namespace partita::cli {
namespace {

template <described Answer>
void send_answer(const answer_function& answer, const Answer& value) {
    envelope_ptr message(new envelope);
    message->type = &message_type_of<Answer>;
    encode(message->payload, value);
    answer(std::move(message));
}

template <described Request>
std::optional<Request> request_in(const envelope& message) {
    Request request;
    const bool is_valid =
        message.type->hash == message_type_of<Request>.hash && decode(message.payload, request);
    return is_valid ? std::optional(std::move(request)) : std::nullopt;
}

void refuse(const answer_function& answer, std::string reason) {
    send_answer(answer, asked_response{std::move(reason), {}, false});
}

/// Returns why the command cannot run on this node; empty if it can.
std::string refusal_reason(const application& app, const command& request,
                           const command_definition* definition, node_id here) {
    if (definition == nullptr) {
        return "application " + app.name + " has no command '" + request.name +
               "': expected one of " + joined_names(app.commands, &command_definition::name);
    }
    const std::size_t count = request.arguments.size();
    if (count < definition->arguments_least || count > definition->arguments_most)
        return "expected " + definition->usage;
    if (definition->node_argument) {
        const std::string& owner = request.arguments.at(*definition->node_argument);
        if (node_id(owner) != here)
            return "only " + owner + " can run this command; send it to that node";
    }
    return {};
}

// ---- membership views --------------------------------------------------------------------------

constexpr std::string_view reporter_name = "partita.witness";

constexpr duration view_timeout = std::chrono::seconds(3);

/// Requests the view of the receiver or, through it, of one of its peers.
struct sight_question {
    node_id whom;  ///< empty for the receiver
};
PARTITA_MESSAGE(sight_question, whom)

member_view local_view(node& here) {
    member_view view{.node = here.id(),
                     .address = here.overlay().self().address,
                     .knows_all = here.overlay().knows_all(),
                     .members = here.members(),
                     .connected = here.connected(),
                     .long_names = {}};
    std::set<node_id> named(view.members.begin(), view.members.end());
    named.insert(view.connected.begin(), view.connected.end());
    named.insert(view.node);
    for (const node_id each : named) {
        std::string name = each.name();
        if (name.size() > 8 && name.front() != '#') view.long_names.push_back(std::move(name));
    }
    return view;
}

class view_reporter {
   public:
    using accepts = messages<sight_question>;
    explicit view_reporter(node& here) : here_(here) {}
    void on_message(context& self, const sight_question& question) {
        if (question.whom == node_id{}) return self.reply(self.caller(), local_view(here_));
        self.spawn_fiber(
            "", [target = question.whom, caller = self.caller()](fiber_context& fiber) {
                const auto view = fiber.call<member_view>(actor_id::named(target, reporter_name),
                                                          sight_question{}, view_timeout / 2);
                if (view) fiber.reply(caller, *view);
            });
    }

   private:
    node& here_;
};

void add_view(cluster_view& cluster, member_view view) {
    for (const std::string& name : view.long_names) remember_name(name);
    cluster.views.push_back(std::move(view));
}

/// Queries a node through its peers, because the direct link may be cut.
std::optional<member_view> query_through_peers(fiber_context& self, const cluster_view& cluster,
                                               node_id target, time_point deadline) {
    constexpr std::size_t relays_max = 3;
    std::vector<actor_id> relays;
    for (const member_view& each : cluster.views) {
        const bool is_connected = std::ranges::count(each.connected, target) != 0;
        if (is_connected && each.node != self.node() && relays.size() < relays_max)
            relays.push_back(actor_id::named(each.node, reporter_name));
    }
    const duration left = std::clamp(deadline - self.now(), duration{0}, view_timeout);
    for (auto& each : self.multicall<member_view>(relays, sight_question{target}, left)) {
        if (each.answer) return std::move(*each.answer);
    }
    return std::nullopt;
}

/// Queries nodes breadth-first until no view names a new node.
cluster_view collect_views(fiber_context& self, node& here, duration timeout) {
    const time_point deadline = later(self.now(), timeout);
    cluster_view cluster{{local_view(here)}, {}};
    std::set<node_id> named{here.id()};
    std::set<node_id> unreachable;
    for (std::size_t visited = 0;;) {
        std::vector<actor_id> next;
        const auto enqueue = [&](const std::vector<node_id>& nodes) {
            for (const node_id each : nodes) {
                if (named.insert(each).second) next.push_back(actor_id::named(each, reporter_name));
            }
        };
        for (; visited < cluster.views.size(); ++visited) {
            enqueue(cluster.views[visited].members);
            enqueue(cluster.views[visited].connected);
        }
        if (next.empty()) {
            if (cluster.silent.empty()) {
                cluster.silent.assign(unreachable.begin(), unreachable.end());
                return cluster;
            }
            for (const node_id each : std::exchange(cluster.silent, {})) {
                auto found = query_through_peers(self, cluster, each, deadline);
                if (found) add_view(cluster, std::move(*found));  // may name new nodes
                if (!found) unreachable.insert(each);
            }
            continue;
        }
        const duration left = std::clamp(deadline - self.now(), duration{0}, view_timeout);
        for (auto& each : self.multicall<member_view>(next, sight_question{}, left)) {
            if (each.answer) add_view(cluster, std::move(*each.answer));
            if (!each.answer) cluster.silent.push_back(each.actor.node);
        }
    }
}

void answer_members_request(node& here, const members_request& request,
                            const answer_function& answer) {
    if (!request.all_nodes) return send_answer(answer, cluster_view{{local_view(here)}, {}});
    here.spawn_fiber("", [&here, request, answer](fiber_context& self) {
        send_answer(answer, collect_views(self, here, request.timeout));
    });
}

// ---- overlay switch ----------------------------------------------------------------------------

overlay_answer apply_switch(node& here, const overlay_request& request) {
    std::vector<peer_spec> servers;
    for (const std::string& each : request.servers) servers.push_back(contact_at(each));
    if (!request.overlay.empty()) {
        if (const auto status = switch_overlay(here, request.overlay, servers); !status)
            return {status.error(), {}, false};
        return {{}, request.overlay, true};
    }
    const overlay_state now = overlay_state_of(here);
    return {{}, now.overlay, now.is_moving};
}

// ---- retirement --------------------------------------------------------------------------------

void retire(node& here, const std::string& name, const answer_function& answer) {
    const bool is_listed = std::ranges::count(here.members(), node_id(name)) != 0;
    if (!is_listed && here.overlay().knows_all() && node_id(name) != here.id()) {
        const std::string refusal = here.id().name() + " has no member '" + name +
                                    "': expected one of " +
                                    joined_names(here.members(), &node_id::name);
        return send_answer(answer, retire_answer{refusal, name});
    }
    here.spawn_fiber("", [name, answer, is_listed](fiber_context& self) {
        constexpr duration pause = std::chrono::milliseconds(50);
        constexpr int pauses_max = 100;
        const node_id member(name);
        const auto has_left = [&] {
            return std::ranges::none_of(self.members(), [&](node_id it) {
                return member == self.node() ? it != member : it == member;
            });
        };
        self.leave(member);
        int pauses = 0;
        do {
            self.sleep(pause);
        } while (!has_left() && ++pauses < pauses_max);
        const std::string refusal = "the overlay of " + self.node().name() + " keeps " + name;
        send_answer(answer, retire_answer{has_left() ? "" : refusal, name,
                                          is_listed || member == self.node()});
    });
}

}  // namespace

void spawn_view_reporter(node& here) { here.spawn<view_reporter>(reporter_name, here); }

open_commands::ticket open_commands::begin() {
    // Increment first, so that a count of 0 after close() is reliable.
    ++count_;
    ticket token(this, [](open_commands* all) { --all->count_; });
    return closed_ ? nullptr : token;
}

std::function<void(node&, const envelope&, answer_function)> command_service(
    const application& app, open_commands& open, status_function current_status) {
    return [&app, &open, current_status = std::move(current_status), commands = std::uint64_t{0}](
               node& here, const envelope& message, const answer_function& answer) mutable {
        if (const auto request = request_in<overlay_request>(message))
            return send_answer(answer, apply_switch(here, *request));
        if (const auto request = request_in<members_request>(message))
            return answer_members_request(here, *request, answer);
        if (const auto request = request_in<retire_request>(message))
            return retire(here, request->name.empty() ? here.id().name() : request->name, answer);
        auto request = request_in<command>(message);
        if (!request) return refuse(answer, "the request is not a command");
        const command_definition* const definition = app.find_command(request->name);
        const std::string refusal = refusal_reason(app, *request, definition, here.id());
        if (!refusal.empty()) return refuse(answer, refusal);
        const open_commands::ticket token = open.begin();
        if (!token)
            return send_answer(answer,
                               asked_response{{}, response::fail("the node is ending"), true});
        request->node = here.id().name();
        // The name is for the log. It is unique, so that it displaces no actor.
        const std::string name = "command " + std::to_string(++commands) + ": " + request->name;
        here.spawn_fiber(name, [definition, request, answer, token,
                                status = current_status()](fiber_context& self) {
            try {
                response outcome = definition->run(self, *request, status->parameters);
                if (outcome.kind == response_kind::unknown && !status->obstacle.empty())
                    outcome.value += "; " + status->obstacle;
                send_answer(answer, asked_response{{}, std::move(outcome), false});
            } catch (const bad_argument& error) {
                refuse(answer, error.what());
            } catch (const std::exception& defect) {
                const std::string reason = std::string("the command failed: ") + defect.what();
                send_answer(answer, asked_response{{}, response::unknown(reason), false});
                throw;  // reported as a defect of the application
            }
        });
    };
}

}  // namespace partita::cli
