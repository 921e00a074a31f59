// Blocking work; see context::offload.

#include <algorithm>
#include <exception>
#include <string>
#include <utility>

#include <partita/runtime/context.hpp>
#include <partita/runtime/ports.hpp>

#include "decoded.hpp"
#include "live_node.hpp"

namespace partita {

envelope_ptr blocking_work::run() {
    const auto fail = [this](std::string reason) {
        (void)detail::registered_type<detail::work_failed>::done;
        result->type = &message_type_of<detail::work_failed>;
        result->payload.clear();
        encode(result->payload, detail::work_failed{std::move(reason)});
    };
    try {
        body(*result);
    } catch (const std::exception& error) {
        fail(error.what());
    } catch (...) {
        fail("not a std::exception");
    }
    return std::move(result);
}

void task_port::offload(blocking_work work, clock_port& clock) {
    const detail::fiber* const caller = detail::fiber::running();
    if (caller == nullptr) return void(clock.start_timer(work.simulated_time, work.run()));
    // As on a real node, the work has the stack of a thread, not that of the fiber.
    constexpr std::size_t thread_stack_bytes = 8 << 20;
    thread_local stack_pool stacks({.stack_bytes = thread_stack_bytes});
    envelope_ptr result;
    detail::fiber(stacks, caller->actor(), [&] { result = work.run(); }).resume();
    clock.start_timer(work.simulated_time, std::move(result));
}

request_id context::start_work(std::function<void(envelope&)> body, duration simulated_time,
                               std::uint64_t call) {
    if (home_->stopping) return {};
    envelope_ptr result = make_envelope(nullptr);
    result->source = result->destination = cell_->id;
    result->correlation = call != 0 ? call : home_->requests.start_local(cell_->id).value;
    result->is_reply = result->is_timer = true;
    result->cause = home_->current_event;
    const request_id id{result->correlation};
    home_->ports.tasks->offload(
        {std::move(body), std::move(result), std::max(simulated_time, duration{0})},
        *home_->ports.clock);
    return id;
}

bool detail::live_node::end_if_work_failed(const envelope& reply) {
    const auto failure = reply.is_timer ? decoded<work_failed>(reply) : std::nullopt;
    if (!failure) return false;
    if (actor_cell* const cell = find(reply.destination)) {
        const event_id before = current_event;
        record_delivery(reply, cell->id, event_kind::fire);
        fail(*cell, event_kind::failure, "exception: " + failure->what);
        current_event = before;
        destroy_ended_actors();
    }
    return true;
}

}  // namespace partita
