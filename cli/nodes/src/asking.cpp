#include <partita/nodes/asking.hpp>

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
void say(const answer_function& answer, const Answer& what) {
    envelope_ptr made(new envelope);
    made->type = &message_type_of<Answer>;
    encode(made->payload, what);
    answer(std::move(made));
}

/// Why the command cannot be run on this node; empty: it can.
std::string objection_to(const application& of, const command& asked,
                         const command_definition* known, node_id here) {
    if (known == nullptr) {
        std::vector<std::string> names;
        for (const command_definition& each : of.commands) names.push_back(each.name);
        return "application " + of.name + " has no command '" + asked.name + "': expected one of " +
               joined(names);
    }
    const std::size_t given = asked.arguments.size();
    if (given < known->arguments_least || given > known->arguments_most)
        return "expected " + known->usage;
    if (known->node_argument) {
        const std::string& whose = asked.arguments.at(*known->node_argument);
        if (node_id(whose) != here) return "only " + whose + " itself can do this: ask that node";
    }
    return {};
}

// ---- who sees whom -----------------------------------------------------------------------------

constexpr std::string_view witness_name = "partita.witness";

constexpr duration witness_patience = std::chrono::seconds(3);

/// "What do you see?", or what does that one see, whom you are connected with and I am not?
struct sight_question {
    node_id whom;  ///< none: you
};
PARTITA_MESSAGE(sight_question, whom)

member_view seen_by(node& here) {
    member_view made{here.id(),
                     here.overlay().self().address,
                     here.overlay().knows_all(),
                     here.members(),
                     here.connected(),
                     {}};
    std::set<node_id> named(made.members.begin(), made.members.end());
    named.insert(made.connected.begin(), made.connected.end());
    named.insert(made.node);
    for (const node_id each : named) {
        std::string name = each.name();
        if (name.size() > 8 && name.front() != '#') made.long_names.push_back(std::move(name));
    }
    return made;
}

class witness {
   public:
    using accepts = messages<sight_question>;
    explicit witness(node& here) : here_(here) {}
    void on_message(context& self, const sight_question& asked) {
        if (asked.whom == node_id{}) return self.reply(self.caller(), seen_by(here_));
        self.spawn_fiber("", [whom = asked.whom, to = self.caller()](fiber_context& there) {
            const auto seen = there.call<member_view>(actor_id::named(whom, witness_name),
                                                      sight_question{}, witness_patience / 2);
            if (seen) there.reply(to, *seen);
        });
    }

   private:
    node& here_;
};

void take(cluster_view& into, member_view seen) {
    for (const std::string& name : seen.long_names) remember_name(name);
    into.views.push_back(std::move(seen));
}

/// What that node sees, by way of one that is connected with it: the link from here may be the one
/// that is cut.
std::optional<member_view> seen_through_others(fiber_context& self, const cluster_view& seen,
                                               node_id whom, time_point until) {
    constexpr std::size_t ways_max = 3;
    std::vector<actor_id> ways;
    for (const member_view& each : seen.views) {
        const bool knows_way =
            std::find(each.connected.begin(), each.connected.end(), whom) != each.connected.end();
        if (knows_way && each.node != self.node() && ways.size() < ways_max)
            ways.push_back(actor_id::named(each.node, witness_name));
    }
    const duration left = std::clamp(until - self.now(), duration{0}, witness_patience);
    for (auto& each : self.multicall<member_view>(ways, sight_question{whom}, left)) {
        if (each.answer) return std::move(*each.answer);
    }
    return std::nullopt;
}

/// Asks whom this node sees, then whom these see, until nobody names anybody new.
cluster_view seen_by_all(fiber_context& self, node& here, duration patience) {
    const time_point until = later(self.now(), patience);
    cluster_view seen{{seen_by(here)}, {}};
    std::set<node_id> named{here.id()};
    std::set<node_id> unreachable;
    for (std::size_t read = 0;;) {
        std::vector<actor_id> next;
        const auto ask_later = [&](const std::vector<node_id>& nodes) {
            for (const node_id each : nodes) {
                if (named.insert(each).second) next.push_back(actor_id::named(each, witness_name));
            }
        };
        for (; read < seen.views.size(); ++read) {
            ask_later(seen.views[read].members);
            ask_later(seen.views[read].connected);
        }
        if (next.empty()) {
            if (seen.silent.empty()) {
                seen.silent.assign(unreachable.begin(), unreachable.end());
                return seen;
            }
            for (const node_id each : std::exchange(seen.silent, {})) {
                auto found = seen_through_others(self, seen, each, until);
                if (found) take(seen, std::move(*found));  // who may name somebody new
                if (!found) unreachable.insert(each);
            }
            continue;
        }
        const duration left = std::clamp(until - self.now(), duration{0}, witness_patience);
        for (auto& each : self.multicall<member_view>(next, sight_question{}, left)) {
            if (each.answer) take(seen, std::move(*each.answer));
            if (!each.answer) seen.silent.push_back(each.actor.node);
        }
    }
}

void say_who_belongs(node& here, const members_request& asked, const answer_function& answer) {
    if (!asked.of_all) return say(answer, cluster_view{{seen_by(here)}, {}});
    here.spawn_fiber("", [&here, asked, answer](fiber_context& self) {
        say(answer, seen_by_all(self, here, asked.patience));
    });
}

// ---- another overlay ---------------------------------------------------------------------------

overlay_answer changed(node& here, const overlay_request& wanted) {
    std::vector<peer_spec> servers;
    for (const std::string& each : wanted.servers) servers.push_back(contact_at(each));
    if (!wanted.overlay.empty()) {
        if (const auto asked = switch_overlay(here, wanted.overlay, servers); !asked)
            return {asked.error(), {}, false};
        return {{}, wanted.overlay, true};
    }
    const overlay_state now = overlay_state_of(here);
    return {{}, now.overlay, now.is_moving};
}

}  // namespace

void tell_what_it_sees(node& here) { here.spawn<witness>(witness_name, here); }

open_commands::ticket open_commands::begin() {
    // Counted first: whoever finds none open after take_no_more() is right.
    ++count_;
    ticket made(this, [](open_commands* all) { --all->count_; });
    return closed_ ? nullptr : made;
}

std::function<void(node&, const envelope&, answer_function)> command_service(
    const application& of, open_commands& open, status_function current_status) {
    return [&of, &open, current_status](node& here, const envelope& message,
                                        const answer_function& answer) {
        if (overlay_request wanted; message.type->hash == message_type_of<overlay_request>.hash &&
                                    decode(message.payload, wanted)) {
            return say(answer, changed(here, wanted));
        }
        if (members_request wanted; message.type->hash == message_type_of<members_request>.hash &&
                                    decode(message.payload, wanted)) {
            return say_who_belongs(here, wanted, answer);
        }
        command asked;
        if (message.type->hash != message_type_of<command>.hash ||
            !decode(message.payload, asked)) {
            return say(answer, asked_response{"this is no command", {}, false});
        }
        const command_definition* const known = of.find_command(asked.name);
        if (std::string why = objection_to(of, asked, known, here.id()); !why.empty())
            return say(answer, asked_response{std::move(why), {}, false});
        const open_commands::ticket taken = open.begin();
        if (!taken)
            return say(answer, asked_response{{}, response::fail("the node is ending"), true});
        asked.node = here.id().name();
        here.spawn_fiber(
            "", [known, asked, answer, taken, status = current_status()](fiber_context& self) {
                try {
                    response outcome = known->run(self, asked, status->parameters);
                    if (outcome.kind == response_kind::unknown && !status->obstacle.empty())
                        outcome.value += "; " + status->obstacle;
                    say(answer, asked_response{{}, std::move(outcome), false});
                } catch (const bad_argument& error) {
                    say(answer, asked_response{error.what(), {}, false});
                } catch (const std::exception& wrong) {
                    const std::string why = std::string("the command failed: ") + wrong.what();
                    say(answer, asked_response{{}, response::unknown(why), false});
                    throw;  // it is a defect of the application, and told as such
                }
            });
    };
}

}  // namespace partita::cli
