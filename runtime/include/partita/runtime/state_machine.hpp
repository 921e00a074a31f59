#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include <partita/runtime/context_access.hpp>
#include <partita/runtime/node.hpp>
#include <partita/runtime/server.hpp>

namespace partita {

/// Keeps the current state. `stay_for(10s)` also starts a new state timeout.
struct stay_tag {};
inline constexpr stay_tag stay{};
struct stay_for {
    duration timeout;
};
/// Queues the event and retries it on each state entry until it is handled.
struct postpone_tag {};
inline constexpr postpone_tag postpone{};

/// What an event leads to: `return state::open;`, or `return {state::open, 10s};` with a state
/// timeout, `return stay;`, `return stay_for{1s};` or `return postpone;`.
template <typename State>
class next {
   public:
    template <std::convertible_to<State> To>
    next(To&& state) : to_(State(std::forward<To>(state))) {}
    template <std::convertible_to<State> To>
    next(To&& state, duration timeout) : to_(State(std::forward<To>(state))), timeout_(timeout) {}
    next(stay_tag) {}
    next(stay_for request) : timeout_(request.timeout) {}
    next(postpone_tag) : postponed_(true) {}

    [[nodiscard]] bool postponed() const { return postponed_; }
    [[nodiscard]] const std::optional<State>& to() const { return to_; }
    [[nodiscard]] std::optional<duration> timeout() const { return timeout_; }

   private:
    std::optional<State> to_;
    std::optional<duration> timeout_;
    bool postponed_ = false;
};

namespace detail {
/// A state machine's timer message. Stale unless `number` is the latest.
struct state_timeout {
    std::uint64_t number = 0;
};
PARTITA_MESSAGE(state_timeout, number)
}  // namespace detail

/// A handler actor that is in one state at a time, after gen_statem. The machine is a plain class:
///
///     struct door {
///         enum class state { closed, open, locked };     // begins in the first
///         using events = messages<push, lock, unlock>;
///         next<state> on_event(context&, state now, const push&);   // one for each event
///         next<state> on_timeout(context&, state now);              // if it uses state timeouts
///         void on_enter(context&, state now);                       // optional
///     };
///     here.spawn<state_machine<door>>("door", arguments of its constructor...);
///
/// `state` may also be a std::variant of types that hold data. Then on_event(context&, open&, const
/// push&) receives the current state and may modify it; events without an overload are ignored.
/// Returning a state enters it, even if it is the current one: the entry action runs, the timeout
/// is replaced, and postponed events are retried, oldest first. Reply to any event, including a
/// postponed one, with self.reply(self.caller(), ...).
template <typename Machine>
class state_machine {
   public:
    using state = typename Machine::state;
    using events = typename Machine::events;
    using accepts = detail::joined_t<events, messages<detail::state_timeout>>;
    /// The machine exits if this limit is exceeded.
    static constexpr std::size_t postponed_max = 10'000;

    template <typename... Arguments>
    explicit state_machine(Arguments&&... arguments)
        : machine_{std::forward<Arguments>(arguments)...} {}

    void on_start(context& self) {
        if constexpr (requires { machine_.on_start(self); }) machine_.on_start(self);
        run_entry_action(self);
    }

    template <described Event>
    void on_message(context& self, const Event& event) {
        const next<state> answer = handle(self, event);
        if (!answer.postponed()) return proceed(self, answer);
        if (postponed_.size() == postponed_max) return self.exit("too many postponed events");
        postponed_.push_back({self.sender(), self.caller(),
                              [this, event](context& current) { return handle(current, event); }});
    }

    void on_message(context& self, const detail::state_timeout& due) {
        if (due.number != last_timeout_) return;
        if constexpr (is_typed) {
            proceed(self, std::visit(
                              [&](auto& now) -> next<state> {
                                  if constexpr (requires { machine_.on_timeout(self, now); }) {
                                      return machine_.on_timeout(self, now);
                                  } else {
                                      return stay;
                                  }
                              },
                              now_));
        } else if constexpr (requires { machine_.on_timeout(self, now_); }) {
            proceed(self, machine_.on_timeout(self, now_));
        }
    }

   private:
    static constexpr bool is_typed = detail::is_variant<state>;
    struct postponed_event {
        actor_id sender;
        partita::caller caller;
        std::function<next<state>(context&)> handle;
    };

    template <typename Event>
    [[nodiscard]] next<state> handle(context& self, const Event& event) {
        if constexpr (is_typed) {
            return std::visit(
                [&](auto& now) -> next<state> {
                    if constexpr (requires { machine_.on_event(self, now, event); }) {
                        return machine_.on_event(self, now, event);
                    } else {
                        return stay;
                    }
                },
                now_);
        } else {
            return machine_.on_event(self, now_, event);
        }
    }

    /// Terminates because each rescan consumes a postponed event.
    void proceed(context& self, const next<state>& first) {
        enter(self, first);
        if (!first.to()) return;
        for (std::size_t index = 0;
             index < postponed_.size() && !detail::context_access::ended(self);) {
            const postponed_event& old = postponed_[index];
            detail::context_access::set_origin(self, old.sender, old.caller);
            const next<state> answer = old.handle(self);
            if (answer.postponed()) {
                ++index;
                continue;
            }
            postponed_.erase(postponed_.begin() + static_cast<std::ptrdiff_t>(index));
            enter(self, answer);
            if (answer.to()) index = 0;
        }
    }

    void enter(context& self, const next<state>& answer) {
        if (answer.to() || answer.timeout()) {
            self.cancel(timeout_);
            ++last_timeout_;
        }
        if (answer.timeout()) {
            timeout_ = self.send_after(*answer.timeout(), detail::state_timeout{last_timeout_});
        }
        if (!answer.to()) return;
        now_ = *answer.to();
        run_entry_action(self);
    }

    void run_entry_action(context& self) {
        const auto run = [&](auto& now) {
            if constexpr (requires { machine_.on_enter(self, now); }) machine_.on_enter(self, now);
        };
        if constexpr (is_typed) {
            std::visit(run, now_);
        } else {
            run(now_);
        }
    }

    Machine machine_;
    state now_{};
    timer_id timeout_;
    std::uint64_t last_timeout_ = 0;
    std::vector<postponed_event> postponed_;
};

}  // namespace partita
