#include <cli/monitoring/node_watch.hpp>

#include <cli/report/terminal.hpp>

namespace partita::cli {

event_id node_watch::record(const trace_event& event) {
    thread_local std::uint64_t events = 0;
    event_id id{++events};
    if (stores_trace_ || counts_traffic_) {
        const std::lock_guard guard(mutex_);
        if (counts_traffic_) count(event);
        if (stores_trace_) id = store(event);
    }
    follow(event, id);
    if (event.kind == event_kind::failure || event.kind == event_kind::bound)
        complain(event.node.name() + ": " + std::string(event.text) + place_of_failure(event));
    return id;
}

// ---- handlers ----------------------------------------------------------------------------------

/// The runtime handles some messages itself, and their events have the address that was sent.
bool node_watch::is_of_actor(const trace_event& event) const {
    return !event.actor.is_named() && event.actor.ordinal() != 0 &&
           event.actor.thread() < threads_.size();
}

void node_watch::follow(const trace_event& event, event_id id) {
    using enum event_kind;
    constexpr auto relaxed = std::memory_order_relaxed;
    if (event.kind != deliver && event.kind != fire && event.kind != spawn && event.kind != exit)
        return;
    if (!is_of_actor(event)) return;
    thread_activity& thread = threads_.at(event.actor.thread());
    if (event.kind == exit || (event.kind == spawn && !event.text.empty())) {
        const std::lock_guard guard(thread.mutex);
        if (event.kind == spawn) thread.names[event.actor.local] = event.text;
        if (event.kind == exit) thread.names.erase(event.actor.local);
    }
    if (event.kind == exit) return;
    // The trace does not show when an actor that a handler has started returns to that handler.
    const bool is_nested = event.kind == spawn && event.cause != event_id{};
    thread.child.store(is_nested ? event.actor.local : 0, relaxed);
    if (is_nested) return;
    thread.handler.store(id.value, relaxed);
    thread.actor.store(event.actor.local, relaxed);
    thread.type.store(event.message != nullptr ? event.message->type : nullptr, relaxed);
    thread.is_starting.store(event.kind == spawn, relaxed);
}

std::string node_watch::thread_activity::name_of(std::uint64_t local) {
    const std::lock_guard guard(mutex);
    const auto it = names.find(local);
    if (it != names.end()) return "actor '" + it->second + "'";
    return "actor #" + std::to_string(actor_id{{}, local}.ordinal());
}

std::string node_watch::thread_activity::text() {
    const message_type* const message = type;
    return "in " + name_of(actor) +
           (message != nullptr ? ", which handles " + std::string(message->name)
            : is_starting      ? ", which is starting"
                               : ", after a timeout");
}

std::string node_watch::place_of_failure(const trace_event& event) {
    if (!is_of_actor(event)) return {};
    thread_activity& thread = threads_.at(event.actor.thread());
    if (thread.actor == event.actor.local) return " (" + thread.text() + ")";
    return " (in " + thread.name_of(event.actor.local) +
           (thread.child == event.actor.local ? ", which is starting)" : ")");
}

std::string node_watch::handler_text(std::size_t number) {
    thread_activity& thread = threads_.at(number);
    if (thread.actor == 0) return "outside of actors";
    const std::uint64_t child = thread.child;
    return thread.text() + (child == 0 ? "" : " and has started " + thread.name_of(child));
}

// ---- trace and counters ------------------------------------------------------------------------

event_id node_watch::store(const trace_event& event) {
    if (trace_.size() >= events_max) return {events_max + ++discarded_};
    if (!start_time_) start_time_ = event.at;
    trace_event relative = event;
    relative.at = time_point(event.at - *start_time_);
    return trace_.append(relative);
}

void node_watch::count(const trace_event& event) {
    if (event.kind == event_kind::drop) {
        // A reason may contain text from a peer, so bound their number.
        const std::string reason(event.text);
        const bool has_slot = totals_.drops.contains(reason) || totals_.drops.size() < reasons_max;
        ++totals_.drops[has_slot ? reason : "other"];
        return;
    }
    const bool outbound = event.kind == event_kind::send;
    const bool inbound = event.kind == event_kind::deliver && event.message != nullptr &&
                         event.message->link_from != node_id{};
    if (!outbound && !inbound) return;
    const std::string_view name = event.message->channel.name;
    auto& by_channel = outbound ? totals_.sent : totals_.received;
    traffic& counts = by_channel[name.empty() ? "default" : std::string(name)];
    ++counts.messages;
    counts.bytes += event.message->payload.size();
}

std::string node_watch::text() {
    const std::lock_guard guard(mutex_);
    std::string lines;
    for (const traced_event& each : trace_.events()) lines += trace_.line(each) + "\n";
    if (discarded_ != 0) lines += std::to_string(discarded_) + " more events were discarded\n";
    return lines;
}

node_watch::totals node_watch::current_totals() {
    const std::lock_guard guard(mutex_);
    return totals_;
}

}  // namespace partita::cli
