#include "actors/actor_cell.hpp"

#include <algorithm>
#include <exception>
#include <utility>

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

using detail::is_reply_to_call;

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

void handler_cell::notify(detail::live_node& home, const undelivered& notice, std::uint64_t count) {
    if (!body_->takes(message_type_of<undelivered>)) return;
    for (; count > 0; --count) home.send_own({id}, notice);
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
    if (count == 0 && std::exchange(has_queued_reply_, false)) mailbox_->drop_replies();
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
    enqueue(home, std::move(message), arrival);
}

detail::mailbox& fiber_cell::ensure_mailbox(detail::live_node& home) {
    if (!mailbox_)
        mailbox_ = std::make_unique<detail::mailbox>(*home.ports.envelopes, home.mailbox_bytes);
    return *mailbox_;
}

void fiber_cell::enqueue(detail::live_node& home, envelope_ptr&& message, event_kind arrival) {
    if (*message->type == message_type_of<undelivered> && message->source == home.address())
        return add_notice(home, std::move(message), 1);
    detail::mailbox& waiting = ensure_mailbox(home);
    if (is_reply_to_call(*message)) {
        if (message->correlation - replies_from_ >= replies_expected_)
            return home.drop(*message, "late reply");
        has_queued_reply_ = true;
    }
    if (waiting.size() >= home.options.mailbox_max) {
        home.drop(*message, "mailbox full");
        return home.fail(*this, event_kind::bound, "mailbox_max");
    }
    // The actor has asked for its timers, replies and notices of exits, and nothing repeats them.
    const bool is_requested = message->is_timer || message->is_reply ||
                              *message->type == message_type_of<down> ||
                              *message->type == message_type_of<exited>;
    if (!message->is_paced && !is_requested && waiting.size() != 0 &&
        waiting.bytes() + weight_of(*message) > home.options.limits.mailbox)
        return home.lose(*message, "mailbox full");
    waiting.add(std::move(message), arrival);
}

void fiber_cell::add_notice(detail::live_node& home, envelope_ptr notice, std::uint64_t count) {
    constexpr std::size_t different_max = 1'000;
    if (ensure_mailbox(home).notices() >= different_max)
        notice = home.encoded(undelivered{{}, {}, 0, "further losses"});
    notice->source = home.address();
    notice->destination = id;
    notice->cause = home.current_event;
    mailbox_->add_notice(std::move(notice), count);
}

/// Only a fiber that waits for a notice needs an event.
void fiber_cell::notify(detail::live_node& home, const undelivered& notice, std::uint64_t count) {
    envelope_ptr message = home.encoded(notice);
    if (count != 0 && awaited_ != nullptr && matches(*awaited_, *message)) {
        home.send_own({id}, notice);
        --count;
    }
    if (count != 0) add_notice(home, std::move(message), count);
}

void fiber_cell::start_deadline(detail::live_node& home, duration delay) {
    envelope_ptr wake = home.ports.envelopes->make();
    wake->source = wake->destination = id;
    wake->is_timer = true;
    deadline_ = home.actor_clock->start_timer(delay, std::move(wake));
}

void fiber_cell::end_pause(detail::live_node& home) {
    if (awaited_ == nullptr) return;
    home.actor_clock->cancel_timer(deadline_);
    start_deadline(home, duration{0});
}

// Inlined by force: see fiber::resume.
[[gnu::always_inline]] inline envelope_ptr fiber_cell::wait(detail::live_node& home,
                                                            const detail::awaited& filter,
                                                            std::optional<time_point> deadline) {
    while (!alive) fiber_->suspend();  // ended by exit(): it is resumed only to be unwound
    if (auto match = mailbox_ ? mailbox_->take(filter) : detail::mailbox::entry{}; match.message) {
        home.record_delivery(*match.message, id, match.arrival);
        set_origin(*match.message);
        return std::move(match.message);
    }
    if (deadline && !home.stopping)
        start_deadline(home, std::max(*deadline - home.actor_clock->now(), duration{0}));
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

template <typename Look>
detail::room fiber_cell::wait_in_line(detail::live_node& home, const Look& look,
                                      std::optional<time_point> deadline) {
    const auto look_in_turn = [&] {
        detail::queue_state queue = look();
        if (home.lines && queue.state == detail::room::free &&
            !home.lines->lets_pass(queue.key, *this))
            queue.state = detail::room::none;
        return queue;
    };
    detail::queue_state queue = look_in_turn();
    if (queue.state != detail::room::none) [[likely]]
        return queue.state;
    if (!home.lines) home.lines = std::make_unique<detail::waiting_lines>(home);
    bool was_first = false;
    for (duration waited{0}; queue.state == detail::room::none && alive; queue = look_in_turn()) {
        const bool is_first = home.lines->stand_in(queue.key, *this);
        if (std::exchange(was_first, is_first) != is_first) waited = {};
        // The others look only because their message may now take another way.
        duration pause = is_first ? detail::pause_after(waited)
                                  : std::max<duration>(waited / 4, std::chrono::seconds(1));
        if (deadline) pause = std::min(pause, *deadline - home.actor_clock->now());
        if (pause <= duration{0}) break;
        wait_for(home, pause);
        waited += pause;
    }
    home.lines->leave(id);
    return queue.state;
}

/// The mailbox lets only a window through at a time, unless its node is silent. Only then does the
/// fiber return to the link, because whole lines would move between the two queues. A reply does
/// not depend on the mailbox.
detail::room fiber_cell::wait_for_room(detail::live_node& home, actor_id target,
                                       const send_options& options, bool is_reply,
                                       std::optional<time_point> deadline) {
    using detail::room;
    const auto mailbox = [&] { return home.mailbox_state(id, target, options); };
    const auto link = [&] { return home.link_state(id, target, options); };
    if (wait_in_line(home, link, deadline) == room::none) return room::none;
    const room state = is_reply ? room::free : wait_in_line(home, mailbox, deadline);
    const bool is_late = state == room::unknown && wait_in_line(home, link, deadline) == room::none;
    return is_late ? room::none : state;
}

void fiber_cell::send(detail::live_node& home, actor_id target, envelope_ptr&& message,
                      const send_options& options, std::optional<time_point> deadline) {
    const bool is_local = target.node == home.id;
    // It would wait for itself.
    if (is_local && home.find(target) == this)
        return home.send(id, target, std::move(message), options);
    const bool is_reply = message->is_reply;
    const detail::room state = wait_for_room(home, target, options, is_reply, deadline);
    if (state == detail::room::none && alive) {
        message->source = id;
        message->destination = target;
        message->cause = home.current_event;
        return home.lose(*message, "no room before the timeout");
    }
    message->is_paced = state == detail::room::free;
    const std::uint64_t weight = weight_of(*message);
    home.send(id, target, std::move(message), options);
    if (!is_reply && (is_local || !home.is_reliable(options)))
        home.count_sent({target, options.channel, options.partition_key.value_or(id.local)},
                        weight);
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
