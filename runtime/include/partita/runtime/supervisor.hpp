#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/runtime/context.hpp>
#include <partita/runtime/node.hpp>

/// Supervision: actors that start others and start them again when they fail, as in Erlang/OTP.
///
///     here.spawn<supervisor>("root", supervision{
///         .strategy = restart_strategy::rest_for_one,
///         .children = {child<store>("store"), child_fiber("poller", poll).transient()},
///     });
namespace partita {

/// Whether a child that ended is started again.
enum class restart_rule : std::uint8_t {
    permanent,  ///< always
    transient,  ///< if it ended for another reason than "exit" and "shutdown"
    temporary,  ///< never; the child is removed
};

/// Which children restart when one fails. The others among them are stopped first, newest first.
enum class restart_strategy : std::uint8_t {
    one_for_one,   ///< only the failed child
    one_for_all,   ///< all running children
    rest_for_one,  ///< the failed child and those started after it
};

/// How to start one child, and what to do when it ends.
struct child_spec {
    std::string id;  ///< unique among its siblings
    /// Spawns the child. An exception counts as the child's exit.
    std::function<actor_id(context&)> start;
    restart_rule restart = restart_rule::permanent;
    /// Time from the stop request until the child is killed; duration::max(): never.
    duration shutdown = std::chrono::seconds(5);

    [[nodiscard]] child_spec transient() const { return with(restart_rule::transient); }
    [[nodiscard]] child_spec temporary() const { return with(restart_rule::temporary); }
    [[nodiscard]] child_spec with(restart_rule rule) const {
        child_spec result = *this;
        result.restart = rule;
        return result;
    }
    [[nodiscard]] child_spec shut_down_within(duration time) const {
        child_spec result = *this;
        result.shutdown = time;
        return result;
    }
};

/// A named handler actor, constructed from `arguments` at each start.
template <typename Handler, typename... Arguments>
[[nodiscard]] child_spec child(std::string name, Arguments... arguments) {
    auto start = [name, arguments...](context& self) {
        return self.spawn<Handler>(name, arguments...);
    };
    return {std::move(name), std::move(start)};
}

/// A fiber actor of that name.
[[nodiscard]] child_spec child_fiber(std::string name, fiber_function body);

// Requests to a supervisor, from any node. Functions cannot be sent, so a new child is specified by
// a kind that supervision::make_child resolves.

struct which_children {};
PARTITA_MESSAGE(which_children)
struct child_state {
    std::string id;
    actor_id actor;  ///< invalid while it does not run
    std::uint64_t starts = 0;
};
PARTITA_MESSAGE(child_state, id, actor, starts)
/// A supervisor's children in start order.
struct child_list {
    std::vector<child_state> all;
};
PARTITA_MESSAGE(child_list, all)

/// Answered by child_started, or child_refused.
struct start_child {
    std::string id;
    std::string kind;
    std::string argument;
};
PARTITA_MESSAGE(start_child, id, kind, argument)
/// Starts a stopped child. Answered like start_child.
struct restart_child {
    std::string id;
};
PARTITA_MESSAGE(restart_child, id)
/// Stops a child and keeps its spec unless it is temporary. Answered by child_stopped once it has
/// ended, or by child_refused.
struct terminate_child {
    std::string id;
};
PARTITA_MESSAGE(terminate_child, id)
/// Removes a stopped child. Answered like terminate_child.
struct delete_child {
    std::string id;
};
PARTITA_MESSAGE(delete_child, id)
struct child_started {
    std::string id;
    actor_id actor;
};
PARTITA_MESSAGE(child_started, id, actor)
struct child_stopped {
    std::string id;
};
PARTITA_MESSAGE(child_stopped, id)
struct child_refused {
    std::string id;
    std::string why;
};
PARTITA_MESSAGE(child_refused, id, why)

namespace detail {
// Internal messages: a child's shutdown timed out; a child's start function threw.

struct shutdown_late {
    actor_id child;
};
PARTITA_MESSAGE(shutdown_late, child)
struct start_failed {
    std::string id;
    std::string reason;
};
PARTITA_MESSAGE(start_failed, id, reason)
}  // namespace detail

/// The configuration of a supervisor.
struct supervision {
    restart_strategy strategy = restart_strategy::one_for_one;
    /// After more restarts than this within `period`, the supervisor stops its children and ends
    /// with "restart intensity reached", escalating to its own supervisor. The defaults are those
    /// of Partisan's peer service; OTP's 1 in 5 s is too low under fault injection.
    std::size_t restarts_max = 10;
    duration period = std::chrono::seconds(10);
    /// By default, an exception in an actor ends a trial as violated. If set, an exception in a
    /// child only ends the child and is traced as its exit, which properties may check.
    bool tolerates_exceptions = false;
    std::vector<child_spec> children{};  ///< started in this order, stopped in the reverse
    std::size_t children_max = 100'000;
    /// Creates the child for start_child. Returns nullopt for an unknown kind.
    std::function<std::optional<child_spec>(const start_child&)> make_child{};
};

/// The supervisor actor. Traps exits and links to its children, so that none outlives it. Other
/// exits and requests are queued while it waits for a child to end. On stop_actor, or when another
/// linked actor (its own supervisor) ends, it stops its children and ends with that reason.
class supervisor {
   public:
    using accepts = messages<exited, detail::shutdown_late, detail::start_failed, which_children,
                             start_child, restart_child, terminate_child, delete_child>;
    static constexpr std::string_view gave_up = "restart intensity reached";

    explicit supervisor(supervision);
    void on_start(context&);
    void on_message(context&, const exited&);
    void on_message(context&, const detail::shutdown_late&);
    void on_message(context&, const detail::start_failed&);
    void on_message(context&, const which_children&);
    void on_message(context&, const start_child&);
    void on_message(context&, const restart_child&);
    void on_message(context&, const terminate_child&);
    void on_message(context&, const delete_child&);

   private:
    struct child_record {
        child_spec spec;
        actor_id actor;  // invalid if not running
        std::uint64_t starts = 0;
        bool awaits_stop = false;  // it is in stopping_
    };
    /// Counts the children in the order in which they were added.
    using child_number = std::uint64_t;
    using child_iterator = std::map<child_number, child_record>::iterator;

    using task = std::function<void(context&)>;

    [[nodiscard]] child_iterator find(std::string_view id);
    [[nodiscard]] child_iterator find(actor_id);
    child_iterator add(child_spec);
    /// Requires: it does not run.
    void remove(child_iterator);
    void mark_ended(child_iterator);
    /// Returns the reason on failure.
    std::optional<std::string> start(context&, child_iterator);
    void start_or_report(context&, child_iterator);
    void start_and_reply(context&, const caller&, child_iterator);
    void on_child_exit(context&, std::string_view id, std::string_view reason);
    [[nodiscard]] bool exceeds_intensity(time_point now);
    void restart_group(context&, child_iterator);
    void start_again(context&);
    void end(context&, std::string reason);
    /// Stops the children in order, then runs `then`.
    void stop(context&, const std::vector<child_number>&, task then);
    void stop_next(context&);
    /// Runs the task as soon as no child is being stopped.
    void when_idle(context&, task);
    void run_waiting(context&);

    supervision config_;
    std::map<child_number, child_record> children_;
    std::set<std::pair<std::string, child_number>> by_id_;
    std::set<std::pair<actor_id, child_number>> by_actor_;  // those that run
    std::set<child_number> restarting_;                     // after pending stops complete
    child_number last_number_ = 0;
    std::deque<time_point> restarts_;
    std::deque<child_number> stopping_;
    actor_id stopping_child_;  // valid while it waits
    timer_id stopping_timer_;
    task after_stop_;
    std::deque<task> waiting_;
    bool draining_ = false;                   // run_waiting is on the call stack
    std::optional<std::string> exit_reason_;  // overrides pending work
};

/// A nested supervisor, with no shutdown timeout.
[[nodiscard]] child_spec child_supervisor(std::string name, supervision);

}  // namespace partita
