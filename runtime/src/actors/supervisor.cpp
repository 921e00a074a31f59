#include <partita/runtime/supervisor.hpp>

#include <algorithm>
#include <exception>

#include <partita/runtime/context_access.hpp>

#include "containers.hpp"

namespace partita {
namespace {

/// Marks the supervisor as starting a child, which is not linked yet.
class child_start_guard {
   public:
    explicit child_start_guard(context& self)
        : self_(self), before_(detail::context_access::exchange_starting(self, self.self())) {}
    ~child_start_guard() { (void)detail::context_access::exchange_starting(self_, before_); }
    child_start_guard(const child_start_guard&) = delete;
    child_start_guard& operator=(const child_start_guard&) = delete;

   private:
    context& self_;
    actor_id before_;
};

}  // namespace

child_spec child_fiber(std::string name, fiber_function body) {
    auto start = [name, body = std::move(body)](context& self) {
        return self.spawn_fiber(name, body);
    };
    return {std::move(name), std::move(start)};
}

child_spec child_supervisor(std::string name, supervision config) {
    return child<supervisor>(std::move(name), std::move(config)).shut_down_within(duration::max());
}

supervisor::supervisor(supervision config) : config_(std::move(config)) {
    for (child_spec& each : config_.children) add(std::move(each));
}

void supervisor::on_start(context& self) {
    self.trap_exits(true);
    if (config_.tolerates_exceptions) detail::context_access::tolerate_exceptions(self);
    for (auto it = children_.begin(); it != children_.end(); ++it) start_or_report(self, it);
}

// ---- children that end -------------------------------------------------------------------------

void supervisor::on_message(context& self, const exited& notice) {
    if (notice.actor == stopping_child_ && !notice.asked) {
        self.cancel(stopping_timer_);
        stopping_child_ = {};
        mark_ended(find(notice.actor));
        return stop_next(self);
    }
    const child_iterator child = notice.asked ? children_.end() : find(notice.actor);
    if (child != children_.end()) {
        mark_ended(child);
        // The exit of a child that was about to be stopped is not a failure.
        if (child->second.awaits_stop) return;
        return when_idle(self, [this, id = child->second.spec.id, reason = notice.reason](
                                   context& current) { on_child_exit(current, id, reason); });
    }
    if (notice.asked) return end(self, notice.reason);
    if (notice.reason != end_reason::normal) end(self, detail::over_a_link(notice.reason));
}

void supervisor::on_message(context& self, const detail::start_failed& notice) {
    when_idle(self, [this, notice](context& current) {
        on_child_exit(current, notice.id, notice.reason);
    });
}

void supervisor::on_child_exit(context& self, std::string_view id, std::string_view reason) {
    const child_iterator child = find(id);
    if (child == children_.end() || child->second.actor.valid()) return;
    const bool is_normal = reason == end_reason::normal || reason == end_reason::shutdown;
    if (child->second.spec.restart == restart_rule::temporary) {
        remove(child);
    } else if (child->second.spec.restart == restart_rule::permanent || !is_normal) {
        if (exceeds_intensity(self.now())) return end(self, std::string(gave_up));
        restart_group(self, child);
    }
}

bool supervisor::exceeds_intensity(time_point now) {
    restarts_.push_back(now);
    while (later(restarts_.front(), config_.period) < now) restarts_.pop_front();
    return restarts_.size() > config_.restarts_max;
}

void supervisor::restart_group(context& self, child_iterator child) {
    restarting_.insert(child->first);
    const auto first =
        config_.strategy == restart_strategy::rest_for_one ? child : children_.begin();
    std::vector<child_number> others;
    if (config_.strategy != restart_strategy::one_for_one) {
        for (auto it = first; it != children_.end(); ++it) {
            if (it->second.actor.valid()) others.push_back(it->first);
        }
        restarting_.insert(others.begin(), others.end());
        std::ranges::reverse(others);
    }
    stop(self, others, [this](context& current) { start_again(current); });
}

void supervisor::start_again(context& self) {
    for (const child_number number : std::exchange(restarting_, {})) {
        const auto child = children_.find(number);
        if (child->second.spec.restart == restart_rule::temporary) {
            remove(child);
        } else {
            start_or_report(self, child);
        }
    }
}

// ---- the table of children ---------------------------------------------------------------------

supervisor::child_iterator supervisor::find(std::string_view id) {
    const auto it = by_id_.lower_bound({std::string(id), 0});
    return it != by_id_.end() && it->first == id ? children_.find(it->second) : children_.end();
}

supervisor::child_iterator supervisor::find(actor_id actor) {
    const auto it = by_actor_.lower_bound({actor, 0});
    return it != by_actor_.end() && it->first == actor ? children_.find(it->second)
                                                       : children_.end();
}

supervisor::child_iterator supervisor::add(child_spec spec) {
    by_id_.emplace(spec.id, ++last_number_);
    return children_.emplace(last_number_, child_record{std::move(spec), {}}).first;
}

void supervisor::remove(child_iterator child) {
    by_id_.erase({child->second.spec.id, child->first});
    children_.erase(child);
}

void supervisor::mark_ended(child_iterator child) {
    by_actor_.erase({std::exchange(child->second.actor, {}), child->first});
}

// ---- starting and stopping ---------------------------------------------------------------------

std::optional<std::string> supervisor::start(context& self, child_iterator entry) {
    child_record& child = entry->second;
    ++child.starts;
    const child_start_guard guard(self);
    try {
        child.actor = child.spec.start(self);
    } catch (const std::exception& error) {
        return std::string("exception: ") + error.what();
    }
    if (!child.actor.valid()) return std::string(end_reason::no_actor);
    by_actor_.emplace(child.actor, entry->first);
    self.link(child.actor);
    return std::nullopt;
}

/// A failed start counts as an exit. It is reported by message, so that a child that never starts
/// cannot cause an endless loop.
void supervisor::start_or_report(context& self, child_iterator child) {
    if (const auto reason = start(self, child)) {
        self.send(self.self(), detail::start_failed{child->second.spec.id, *reason});
    }
}

void supervisor::stop(context& self, const std::vector<child_number>& numbers, task then) {
    stopping_.assign(numbers.begin(), numbers.end());
    for (const child_number each : numbers) children_.at(each).awaits_stop = true;
    after_stop_ = std::move(then);
    stop_next(self);
}

void supervisor::stop_next(context& self) {
    while (!stopping_.empty()) {
        child_record& child = children_.at(stopping_.front());
        stopping_.pop_front();
        child.awaits_stop = false;
        if (!child.actor.valid()) continue;
        stopping_child_ = child.actor;
        const duration time = child.spec.shutdown;
        self.stop_actor(child.actor, time > duration{0} ? end_reason::shutdown : end_reason::kill);
        stopping_timer_ = {};
        if (time > duration{0} && time != duration::max()) {
            stopping_timer_ = self.send_after(time, detail::shutdown_late{child.actor});
        }
        return;
    }
    if (exit_reason_) return detail::context_access::end(self, *exit_reason_);
    if (const task then = std::exchange(after_stop_, {})) then(self);
    run_waiting(self);
}

void supervisor::on_message(context& self, const detail::shutdown_late& timeout) {
    if (timeout.child == stopping_child_) self.stop_actor(timeout.child, end_reason::kill);
}

void supervisor::end(context& self, std::string reason) {
    if (exit_reason_) return;
    exit_reason_ = std::move(reason);
    waiting_.clear();
    stopping_.clear();
    for (auto& [number, each] : children_) {
        each.awaits_stop = each.actor.valid() && each.actor != stopping_child_;
        if (each.awaits_stop) stopping_.push_front(number);
    }
    if (!stopping_child_.valid()) stop_next(self);
}

void supervisor::when_idle(context& self, task action) {
    if (exit_reason_) return;
    waiting_.push_back(std::move(action));
    run_waiting(self);
}

void supervisor::run_waiting(context& self) {
    // Nested calls defer to the outer loop, which bounds recursion.
    if (std::exchange(draining_, true)) return;
    while (!waiting_.empty() && !stopping_child_.valid() && !exit_reason_) {
        const task next = std::move(waiting_.front());
        waiting_.pop_front();
        next(self);
    }
    draining_ = false;
}

// ---- requests ----------------------------------------------------------------------------------

void supervisor::on_message(context& self, const which_children&) {
    child_list answer;
    for (const auto& [number, each] : children_) {
        answer.all.push_back({each.spec.id, each.actor, each.starts});
    }
    self.reply(self.caller(), answer);
}

void supervisor::start_and_reply(context& self, const caller& recipient, child_iterator child) {
    if (const auto reason = start(self, child)) {
        self.reply(recipient, child_refused{child->second.spec.id, *reason});
        if (child->second.starts == 1) remove(child);
        return;
    }
    self.reply(recipient, child_started{child->second.spec.id, child->second.actor});
}

void supervisor::on_message(context& self, const start_child& request) {
    when_idle(self, [this, request, recipient = self.caller()](context& current) {
        const auto refuse = [&](std::string reason) {
            current.reply(recipient, child_refused{request.id, std::move(reason)});
        };
        if (find(request.id) != children_.end()) return refuse("there is such a child");
        if (children_.size() >= config_.children_max) return refuse("too many children");
        std::optional<child_spec> spec;
        if (config_.make_child) spec = config_.make_child(request);
        if (!spec) return refuse("no such kind");
        spec->id = request.id;
        start_and_reply(current, recipient, add(std::move(*spec)));
    });
}

void supervisor::on_message(context& self, const restart_child& request) {
    when_idle(self, [this, request, recipient = self.caller()](context& current) {
        const child_iterator child = find(request.id);
        if (child == children_.end()) {
            return current.reply(recipient, child_refused{request.id, "no such child"});
        }
        if (child->second.actor.valid())
            return current.reply(recipient, child_refused{request.id, "it runs"});
        start_and_reply(current, recipient, child);
    });
}

void supervisor::on_message(context& self, const terminate_child& request) {
    when_idle(self, [this, request, recipient = self.caller()](context& outer) {
        const child_iterator child = find(request.id);
        if (child == children_.end()) {
            return outer.reply(recipient, child_refused{request.id, "no such child"});
        }
        stop(outer, {child->first}, [this, request, recipient](context& current) {
            const child_iterator slot = find(request.id);
            if (slot->second.spec.restart == restart_rule::temporary) remove(slot);
            current.reply(recipient, child_stopped{request.id});
        });
    });
}

void supervisor::on_message(context& self, const delete_child& request) {
    when_idle(self, [this, request, recipient = self.caller()](context& current) {
        const child_iterator child = find(request.id);
        if (child == children_.end()) {
            return current.reply(recipient, child_refused{request.id, "no such child"});
        }
        if (child->second.actor.valid())
            return current.reply(recipient, child_refused{request.id, "it runs"});
        remove(child);
        current.reply(recipient, child_stopped{request.id});
    });
}

}  // namespace partita
