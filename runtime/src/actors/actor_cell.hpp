#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <partita/runtime/delivery.hpp>
#include <partita/runtime/fiber_context.hpp>
#include <partita/runtime/ports.hpp>
#include <partita/runtime/prefetch.hpp>

#include "actors/fiber.hpp"
#include "actors/mailbox.hpp"
#include "flow_control.hpp"

namespace partita {
namespace detail {
class live_node;
/// The sender of a message; for a tree broadcast, the originating actor.
[[nodiscard]] actor_id origin_of(const envelope&);
}  // namespace detail

class fiber_cell;

/// A node's record of an actor: address, name, random stream and message handling.
class actor_cell {
   public:
    virtual ~actor_cell() = default;
    virtual void start(detail::live_node&) = 0;
    /// Delivers an envelope and runs the actor until it waits again.
    virtual void take(detail::live_node&, envelope_ptr&&, event_kind) = 0;
    /// Passes the notice to the actor `count` times, after the current event, if it takes such.
    virtual void notify(detail::live_node&, const undelivered&, std::uint64_t count) = 0;
    /// Prefetches the memory that take() needs.
    virtual void expect(unsigned depth) const = 0;
    /// Null for a handler actor, which cannot wait.
    [[nodiscard]] virtual fiber_cell* as_fiber() { return nullptr; }

    [[nodiscard]] random_source& random(random_port&);

    actor_id id;
    std::string name;
    std::uint64_t name_digest = 0;  // of the address by name; 0 = none
    bool alive = true;
    bool has_subscribed = false;
    bool is_answer = false;        // the current message is a reply
    std::uint32_t exit_index = 0;  // see live_node::exit_reason_of
    // Origin of the current message.
    actor_id sender;
    partita::caller caller;

   protected:
    void set_origin(const envelope& message) {
        sender = message.delivery ? detail::origin_of(message) : message.source;
        caller = partita::caller{sender, message.correlation};
        is_answer = message.is_reply;
    }

   private:
    std::optional<random_source> random_;
};

class handler_cell final : public actor_cell {
   public:
    explicit handler_cell(std::unique_ptr<behaviour> body) : body_(std::move(body)) {}
    void start(detail::live_node&) override;
    void take(detail::live_node&, envelope_ptr&&, event_kind) override;
    void notify(detail::live_node&, const undelivered&, std::uint64_t count) override;
    [[nodiscard]] const behaviour& body() const { return *body_; }
    void expect(unsigned depth) const override {
        if (depth == 0) return detail::prefetch(body_.get(), 1);
        body_->expect(depth > 1);
    }

   private:
    std::unique_ptr<behaviour> body_;
};

class fiber_cell final : public actor_cell {
   public:
    explicit fiber_cell(fiber_function body) : body_(std::move(body)) {}
    ~fiber_cell() override;
    void start(detail::live_node&) override;
    void take(detail::live_node&, envelope_ptr&&, event_kind) override;
    void notify(detail::live_node&, const undelivered&, std::uint64_t count) override;
    void expect(unsigned depth) const override {
        if (depth == 0 && fiber_) fiber_->expect();
    }

    [[nodiscard]] fiber_cell* as_fiber() override { return this; }

    [[nodiscard]] std::uint64_t mailbox_bytes() const { return mailbox_ ? mailbox_->bytes() : 0; }
    /// Ends the current wait_for() after this event.
    void end_pause(detail::live_node&);

    // The following five must be called on this actor's fiber.

    /// Waits for room, and sends. At the deadline, the message is lost instead.
    void send(detail::live_node&, actor_id target, envelope_ptr&&, const send_options&,
              std::optional<time_point> deadline = {});
    /// Returns room::none only at the deadline, or if the actor has ended.
    [[nodiscard]] detail::room wait_for_room(detail::live_node&, actor_id target,
                                             const send_options&, bool is_reply,
                                             std::optional<time_point> deadline);
    void wait_for(detail::live_node&, duration);
    /// Returns the first matching envelope, or null at the deadline.
    [[nodiscard]] envelope_ptr wait(detail::live_node&, const detail::awaited&,
                                    std::optional<time_point>);
    /// Keeps replies in this correlation range during other waits, and drops all other replies.
    void expect_replies(std::uint64_t first, std::uint64_t count);

   private:
    [[nodiscard]] static bool matches(const detail::awaited&, const envelope&);
    void start_deadline(detail::live_node&, duration);
    /// Waits while `look` returns a queue_state without room.
    template <typename Look>
    [[nodiscard]] detail::room wait_in_line(detail::live_node&, const Look& look,
                                            std::optional<time_point> deadline);
    [[nodiscard]] detail::mailbox& ensure_mailbox(detail::live_node&);
    void add_notice(detail::live_node&, envelope_ptr, std::uint64_t count);
    void enqueue(detail::live_node&, envelope_ptr&&, event_kind);
    [[gnu::always_inline]] void run(detail::live_node&);  // see fiber::resume

    fiber_function body_;
    std::optional<detail::fiber> fiber_;
    std::unique_ptr<detail::mailbox> mailbox_;  // null until a message has to wait
    std::uint64_t replies_from_ = 0;
    std::uint64_t replies_expected_ = 0;
    bool has_queued_reply_ = false;
    const detail::awaited* awaited_ = nullptr;  // while the fiber waits
    envelope_ptr arrived_;                      // the message that ends the wait
    timer_id deadline_;
    bool timed_out_ = false;
};

}  // namespace partita
