#include <partita/runtime/rehearsal.hpp>

#include <map>
#include <stdexcept>
#include <string>
#include <utility>

#include <partita/runtime/stack_pool.hpp>
#include <partita/text/digest_table.hpp>

#include "live_node.hpp"

namespace partita {

namespace detail {

/// The effect of a message on an actor.
struct reaction {
    rehearsal::state after = 0;  // 0: it had effects outside the sandbox
    std::uint64_t effects = 0;
    bool causes_own_event = false;  // a timer, or a message to its own node
};

}  // namespace detail
namespace {

std::uint64_t digest_of_content(const envelope& message) {
    std::uint64_t digest = message.type == nullptr ? 0 : message.type->hash;
    for (const std::uint64_t each :
         {message.source.node.bits(), message.source.local, message.destination.node.bits(),
          message.destination.local, message.channel.hash, message.correlation,
          message.partition_key, std::uint64_t{message.is_reply},
          digest_of(message.payload.bytes())})
        digest = mix_bits(digest ^ each);
    return digest;
}

/// Whether message `index` is the first of its lane that is not in the bit set `delivered`.
bool can_be_next(std::size_t index, std::uint32_t delivered, std::span<const std::uint64_t> lanes) {
    if ((delivered >> index & 1) != 0) return false;
    for (std::size_t earlier = 0; earlier < index && !lanes.empty(); ++earlier) {
        if (lanes[earlier] == lanes[index] && (delivered >> earlier & 1) == 0) return false;
    }
    return true;
}

}  // namespace

/// The ports of a node whose actors are copies: records what they do.
class rehearsal::sandbox final : private clock_port,
                                 private transport_port,
                                 private connection_port,
                                 private random_port,
                                 private storage_port,
                                 private task_port,
                                 private observer {
   public:
    explicit sandbox(std::vector<node_id> members) : members_(std::move(members)) {}
    ~sandbox() override { nodes_.clear(); }

    state state_of(running_node& home, actor_id actor) {
        const auto* const cell =
            dynamic_cast<const handler_cell*>(static_cast<detail::live_node&>(home).find(actor));
        if (cell == nullptr) return 0;
        std::unique_ptr<behaviour> copy = cell->body().copy();
        if (!copy) return 0;
        return add({cell->id, cell->name, std::move(copy)});
    }

    const envelope* keep(const envelope& message) {
        envelope_ptr& copy = messages_.insert(digest_of_content(message)).value;
        if (!copy) copy = envelopes_.copy(message);
        return copy.get();
    }

    bool commutes(state before, const envelope& message, const competition& rivals) {
        std::uint64_t key =
            mix_bits(before ^ digest_of_content(message)) + (rivals.has_followers ? 1 : 0);
        for (const envelope* const each : rivals.others)
            key = mix_bits(key) ^ digest_of_content(*each);
        for (const std::uint64_t lane : rivals.lanes) key = mix_bits(key) ^ lane;
        const auto slot = commuting_.insert(mix_bits(key));
        if (slot.fresh) slot.value = commutes_anywhere(before, message, rivals);
        return slot.value;
    }

   private:
    struct actor_state {
        actor_id id;
        std::string name;
        std::unique_ptr<behaviour> body;
    };
    using reaction = detail::reaction;

    /// A copy does not know the time: a handler that reads it is not reduced.
    struct actor_clock final : clock_port {
        explicit actor_clock(sandbox& owner) : ports(owner) {}
        [[nodiscard]] time_point now() const override {
            ports.is_isolated_ = false;
            return {};
        }
        timer_id start_timer(duration delay, envelope_ptr message) override {
            return ports.start_timer(delay, std::move(message));
        }
        void cancel_timer(timer_id timer) override { ports.cancel_timer(timer); }
        sandbox& ports;
    };

    state add(actor_state actor) {
        const state digest =
            mix_bits(actor.body->state_digest() ^ mix_bits(actor.id.node.bits() ^ actor.id.local)) |
            1;
        const auto slot = states_.insert(digest);
        if (slot.fresh) slot.value = std::move(actor);
        return digest;
    }

    /// Checks every state reachable by delivering a subset of the others in any possible order.
    bool commutes_anywhere(state before, const envelope& message, const competition& rivals) {
        const std::span others = rivals.others;
        constexpr std::size_t others_max = 16;
        constexpr std::size_t positions_max = 4'096;
        struct position {
            state current = 0;
            std::uint32_t delivered = 0;  // bit set of delivered `others`
        };
        if (others.size() > others_max) return false;
        std::vector<position> frontier{{before}};
        digest_table<bool> visited;
        for (std::size_t index = 0; index < frontier.size(); ++index) {
            if (frontier.size() > positions_max) return false;
            const position origin = frontier[index];
            for (std::size_t bit = 0; bit < others.size(); ++bit) {
                if (!can_be_next(bit, origin.delivered, rivals.lanes)) continue;
                if (!commute_in(origin.current, message, *others[bit], rivals.has_followers))
                    return false;
                const position next{reaction_to(origin.current, *others[bit]).after,
                                    origin.delivered | 1U << bit};
                if (visited.insert(mix_bits(next.current ^ next.delivered)).fresh)
                    frontier.push_back(next);
            }
        }
        return true;
    }

    /// The search keeps the order in which `one` comes first, so that order must be able to
    /// continue as the other does. Equal states and effects are not enough for this:
    /// - An effect of the first message would happen earlier than in the other order. A timer, a
    ///   message to self or an answer could then come before the second message, and stay there.
    /// - The followers of `one` are released with it, before an event that it causes at its own
    ///   node. If only they wait, that event comes first.
    bool commute_in(state before, const envelope& one, const envelope& other, bool has_followers) {
        const reaction first = reaction_to(before, one);
        const reaction then_other = reaction_to(first.after, other);
        const reaction other_first = reaction_to(before, other);
        const reaction then_one = reaction_to(other_first.after, one);
        if (first.effects != 0 || other_first.effects != 0) return false;
        if (has_followers && then_one.causes_own_event) return false;
        return then_other.after != 0 && then_other.after == then_one.after &&
               then_other.effects == then_one.effects;
    }

    reaction reaction_to(state before, const envelope& message) {
        if (before == 0) return {};
        const auto slot = reactions_.insert(mix_bits(before ^ digest_of_content(message)));
        if (slot.fresh) slot.value = react(*states_.find(before), message);
        return slot.value;
    }

    reaction react(const actor_state& origin, const envelope& message) {
        // Other actors of the node are not part of the state.
        if (message.destination.local != origin.id.local &&
            message.destination != actor_id::named(origin.id.node, origin.name))
            return {};
        detail::live_node& home = node_of(origin.id.node);
        effects_ = 0;
        causes_own_event_ = false;
        is_isolated_ = true;
        handler_cell cell(origin.body->copy());
        cell.id = origin.id;
        cell.name = origin.name;
        if (!origin.name.empty())
            cell.name_digest = actor_id::named(origin.id.node, origin.name).local;
        cell.take(home, envelopes_.copy(message), event_kind::deliver);
        if (!cell.alive || home.delivery || home.broadcast) is_isolated_ = false;
        if (!is_isolated_) {
            nodes_.erase(origin.id.node);  // discard the side effects
            return {};
        }
        return {add({origin.id, origin.name, cell.body().copy()}), effects_, causes_own_event_};
    }

    detail::live_node& node_of(node_id id) {
        std::unique_ptr<running_node>& node = nodes_[id];
        if (!node) {
            const ports node_ports{.clock = this,
                                   .transport = this,
                                   .connections = this,
                                   .random = this,
                                   .storage = this,
                                   .tasks = this,
                                   .events = this,
                                   .envelopes = &envelopes_};
            node = running_node::make(id, {}, node_ports,
                                      std::make_unique<preset_overlay>(id, members_), stacks_);
            node->set_clock(std::make_shared<actor_clock>(*this));
            node->on_choice = [this](std::string_view, std::uint32_t) {
                is_isolated_ = false;
                return 0U;
            };
        }
        return static_cast<detail::live_node&>(*node);
    }

    void add_effect(const envelope& message, std::uint64_t salt) {
        effects_ = mix_bits(effects_ + digest_of_content(message) + salt) | 1;  // in order
    }

    // Messages and timers are recorded as effects.
    [[nodiscard]] time_point now() const override { return {}; }
    timer_id start_timer(duration delay, envelope_ptr message) override {
        const auto length = static_cast<std::uint64_t>(delay.count());
        add_effect(*message, length);
        causes_own_event_ = true;
        return {digest_of_content(*message) + length};
    }
    void cancel_timer(timer_id timer) override { effects_ = mix_bits(effects_ + timer.value) | 1; }
    void send(envelope_ptr message, const passage_options&) override { add_effect(*message, 1); }
    std::uint64_t next_ordinal(const envelope&) override { return 0; }
    void post(envelope_ptr message) override {
        add_effect(*message, 2);
        causes_own_event_ = true;
    }
    event_id record(const trace_event& event) override {
        if (event.kind == event_kind::note) add_effect(*event.message, 3);
        if (event.kind == event_kind::failure || event.kind == event_kind::bound ||
            event.kind == event_kind::spawn || event.kind == event_kind::exit ||
            event.kind == event_kind::drop)
            is_isolated_ = false;
        return {};
    }

    // All other operations break isolation.
    void watch(node_id, node_id) override { is_isolated_ = false; }
    void connect(node_id, const peer_spec&) override { is_isolated_ = false; }
    void disconnect(node_id, node_id) override { is_isolated_ = false; }
    void release(node_id, node_id) override { is_isolated_ = false; }
    void introduce(node_id, const peer_spec&) override { is_isolated_ = false; }
    std::uint64_t seed_of(std::string_view) override {
        is_isolated_ = false;
        return 0;
    }
    void put(std::string_view, std::string_view) override { is_isolated_ = false; }
    void erase(std::string_view) override { is_isolated_ = false; }
    void sync() override { is_isolated_ = false; }
    [[nodiscard]] std::optional<std::string> value_of(std::string_view) const override {
        is_isolated_ = false;
        return std::nullopt;
    }
    [[nodiscard]] std::vector<std::string> keys() const override {
        is_isolated_ = false;
        return {};
    }
    [[nodiscard]] file_port& files() override {
        throw std::logic_error("a copy of an actor has no files");
    }

    std::vector<node_id> members_;
    envelope_pool envelopes_;
    stack_pool stacks_;
    std::map<node_id, std::unique_ptr<running_node>> nodes_;
    digest_table<envelope_ptr> messages_;
    digest_table<actor_state> states_;
    digest_table<reaction> reactions_;  // to a message in a state
    digest_table<bool> commuting_;
    std::uint64_t effects_ = 0;
    bool causes_own_event_ = false;
    mutable bool is_isolated_ = true;
};

rehearsal::rehearsal(std::vector<node_id> members)
    : sandbox_(std::make_unique<sandbox>(std::move(members))) {}
rehearsal::~rehearsal() = default;

rehearsal::state rehearsal::state_of(running_node& home, actor_id actor) {
    return sandbox_->state_of(home, actor);
}
const envelope* rehearsal::keep(const envelope& message) { return sandbox_->keep(message); }
bool rehearsal::commutes(state before, const envelope& message, const competition& rivals) {
    return sandbox_->commutes(before, message, rivals);
}

}  // namespace partita
