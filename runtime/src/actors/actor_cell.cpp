#include "actors/actor_cell.hpp"

#include <exception>
#include <utility>

#include "delivery/layer.hpp"
#include "live_node.hpp"

namespace partita {

random_source& actor_cell::random(random_port& port) {
    if (!random_) {
        std::string stream = name.empty() ? "#" + std::to_string(id.local) : name;
        // After a restart a named actor must not draw again what it drew before the crash.
        const std::uint64_t incarnation = id.local >> actor_id::incarnation_shift;
        if (incarnation > 1) stream += " " + std::to_string(incarnation);
        random_.emplace(port.seed_of(id.node.name() + "/" + stream));
    }
    return *random_;
}

namespace {

/// Short relative to the time that a half-full queue takes to drain.
constexpr duration backpressure_pause = std::chrono::milliseconds(1);

/// Replies to request() are treated as ordinary messages.
bool is_reply_to_call(const envelope& message) {
    return message.is_reply && (message.correlation & detail::node_requests::correlation_bit) == 0;
}

/// Runs an actor's user code. An exception is traced and ends the actor.
template <typename Body>
void guarded(detail::live_node& home, actor_cell& cell, const Body& body) {
    try {
        body();
    } catch (const detail::fiber_cancelled&) {
        throw;
    } catch (const bound_reached& bound) {
        home.fail(cell, event_kind::bound, bound.which);
    } catch (const std::exception& error) {
        home.fail(cell, event_kind::failure, std::string("exception: ") + error.what());
    } catch (...) {
        home.fail(cell, event_kind::failure, "exception: not a std::exception");
    }
}

}  // namespace

void handler_cell::start(detail::live_node& home) {
    context self(home, *this);
    guarded(home, *this, [&] { body_->on_start(self); });
}

void handler_cell::take(detail::live_node& home, envelope_ptr&& message, event_kind arrival) {
    set_origin(*message);
    home.record_delivery(*message, id, arrival);
    context self(home, *this);
    handling answer = handling::handled;
    guarded(home, *this, [&] { answer = body_->on_envelope(self, *message); });
    if (answer == handling::not_accepted) home.drop(*message, "not accepted by the actor");
    if (answer == handling::undecodable) home.reject(*message, detail::decoding::damaged);
    if (answer == handling::other_layout) home.reject(*message, detail::decoding::other_layout);
}

fiber_cell::~fiber_cell() { alive = false; }

inline void fiber_cell::run(detail::live_node&) { fiber_->resume(); }

void fiber_cell::start(detail::live_node& home) {
    fiber_.emplace(home.stacks, *this, [this, &home] {
        fiber_context self(home, *this);
        // Guard end() too: notifying monitors may hit a bound, and no exception may leave a fiber.
        guarded(home, *this, [&] {
            body_(self);
            if (alive) home.end(*this, "exit");
        });
    });
    run(home);
}

void fiber_cell::expect_replies(std::uint64_t first, std::uint64_t count) {
    replies_from_ = first;
    replies_expected_ = count;
    if (count == 0 && std::exchange(has_queued_reply_, false)) {
        std::erase_if(mailbox_,
                      [](const waiting_envelope& each) { return is_reply_to_call(*each.message); });
    }
}

bool fiber_cell::matches(const detail::awaited& filter, const envelope& message) {
    if (message.type == nullptr) return false;
    const bool to_call = is_reply_to_call(message);
    if (to_call || filter.correlation != 0) {
        return to_call && message.correlation - filter.correlation < filter.correlations;
    }
    for (const std::uint64_t hash : filter.types) {
        if (message.type->hash == hash) return true;
    }
    return false;
}

void fiber_cell::take(detail::live_node& home, envelope_ptr&& message, event_kind arrival) {
    if (message->type == nullptr) {  // the deadline of a wait
        if (awaited_ == nullptr || message->timer != deadline_) return;
        timed_out_ = true;
        home.record_delivery(*message, id, arrival);
        return run(home);
    }
    if (awaited_ != nullptr && matches(*awaited_, *message)) [[likely]] {
        home.record_delivery(*message, id, arrival);
        arrived_ = std::move(message);
        return run(home);
    }
    if (is_reply_to_call(*message)) {
        if (message->correlation - replies_from_ >= replies_expected_)
            return home.drop(*message, "late reply");
        has_queued_reply_ = true;
    }
    if (mailbox_.size() >= home.options.mailbox_max) {
        home.drop(*message, "mailbox full");
        return home.fail(*this, event_kind::bound, "mailbox bound");
    }
    mailbox_.push_back({std::move(message), arrival});
}

fiber_cell::waiting_envelope fiber_cell::take_from_mailbox(const detail::awaited& filter) {
    for (auto it = mailbox_.begin(); it != mailbox_.end(); ++it) {
        if (!matches(filter, *it->message)) continue;
        waiting_envelope match = std::move(*it);
        mailbox_.erase(it);
        return match;
    }
    return {};
}

// Inlined by force: see fiber::resume.
[[gnu::always_inline]] inline envelope_ptr fiber_cell::wait(detail::live_node& home,
                                                            const detail::awaited& filter,
                                                            std::optional<time_point> deadline) {
    while (!alive) fiber_->suspend();  // ended by exit(): it is resumed only to be unwound
    if (waiting_envelope match = take_from_mailbox(filter); match.message) {
        home.record_delivery(*match.message, id, match.arrival);
        set_origin(*match.message);
        return std::move(match.message);
    }
    if (deadline && !home.stopping) {
        envelope_ptr wake = home.ports.envelopes->make();
        wake->source = wake->destination = id;
        wake->is_timer = true;
        const duration left = std::max(*deadline - home.actor_clock->now(), duration{0});
        deadline_ = home.actor_clock->start_timer(left, std::move(wake));
    }
    awaited_ = &filter;
    fiber_->suspend();
    awaited_ = nullptr;
    // A timeout that is already queued must not end a later wait.
    const timer_id deadline_timer = std::exchange(deadline_, {});
    if (std::exchange(timed_out_, false)) return nullptr;
    if (deadline) home.actor_clock->cancel_timer(deadline_timer);
    if (arrived_) set_origin(*arrived_);
    return std::move(arrived_);
}

void fiber_cell::wait_for_space(detail::live_node& home, actor_id target,
                                const send_options& options) {
    if (!home.is_reliable(options)) return;
    while (alive && home.delivery->is_half_full(target.node)) wait_for(home, backpressure_pause);
}

void fiber_cell::wait_while_congested(detail::live_node& home, actor_id target,
                                      const send_options& options) {
    const auto hop = home.overlay->next_hop(target.node);
    if (!hop) return;
    const std::uint64_t partition_key = options.partition_key.value_or(id.local);
    while (alive && home.ports.transport->fill_of(*hop, options.channel, partition_key).congested()) {
        wait_for(home, backpressure_pause);
    }
}

void fiber_cell::wait_for(detail::live_node& home, duration time) {
    (void)wait(home, {}, later(home.actor_clock->now(), time));
}

// Here, not with the rest of fiber_context, so that wait() is inlined.
envelope_ptr fiber_context::wait(const detail::awaited& filter,
                                 std::optional<time_point> deadline) {
    return static_cast<fiber_cell*>(cell_)->wait(*home_, filter, deadline);
}

}  // namespace partita
