#include "inbound_connections.hpp"

#include <partita/runtime/detail/delivery_stamp.hpp>
#include "node_thread.hpp"
#include "protocol/type_table.hpp"

namespace partita::detail {

void inbound_connections::accept(connection::socket socket, std::uint64_t number) {
    if (is_closed_) return;
    auto accepted = std::make_shared<connection>(thread_.environment(), std::move(socket), *this,
                                                 group_.identity(), std::nullopt);
    accepted->notes.number = number;
    accepted_[number] = accepted;
    accepted->start();
}

void inbound_connections::evict(std::uint64_t number) {
    const auto it = accepted_.find(number);
    if (it != accepted_.end() && !it->second->is_ready())
        it->second->close("evicted before authentication");
}

void inbound_connections::greeted(connection& source) { group_.on_greeted(source.notes.number); }

void inbound_connections::ready(connection& source) {
    const bool is_client = source.lane().channel == guest_lane;
    const auto route = is_client ? channel{} : interned_channel(source.lane().channel);
    if (!route) return source.close("too many channels that no node declared");
    group_.on_authenticated(source.notes.number);
    ++group_.counters.accepted;
    source.notes.is_client = is_client;
    if (is_client) return void(++group_.counters.connections);
    thread_.outbound().on_accepted(source, *route);
    accepted_.erase(source.notes.number);
}

/// Serves a request on the first thread and replies on the same connection. Disconnects a client
/// that has too many open requests or does not read.
void inbound_connections::received(connection& client, envelope_ptr message) {
    constexpr std::uint32_t requests_max = 1'000;
    if (++client.notes.open_requests > requests_max)
        return client.close("a guest that awaits no answers");
    const std::weak_ptr<connection> origin = client.shared_from_this();
    const answer_function answer = [this, origin,
                                    number = message->correlation](envelope_ptr response) {
        const std::shared_ptr<envelope> copy = detached(std::move(response));
        copy->correlation = number;
        copy->is_reply = true;
        thread_.post_action([this, origin, copy](node&) {
            if (const auto target = origin.lock()) reply(*target, *copy);
        });
    };
    const std::shared_ptr<const envelope> request = detached(std::move(message));
    const auto type = client.notes.request_type;  // must outlive the request
    group_.first_thread().post_action([this, request, type, answer](node& local) {
        try {
            group_.options.serve(local, *request, answer);
        } catch (const std::exception& error) {
            group_.log(std::string("a guest gets no answer: ") + error.what());
        }
    });
}

void inbound_connections::reply(connection& client, const envelope& answer) {
    if (!client.is_ready()) return;
    if (client.queued_bytes() > group_.options.limits.queue_bytes_max / 2)
        return client.close("a guest that does not read its answers");
    if (client.notes.open_requests != 0) --client.notes.open_requests;
    if (const envelope_ptr unsent = client.send(thread_.environment().envelopes.copy(answer))) {
        ++group_.counters.messages_shed;
        return group_.count_loss(too_long, std::string(unsent->type->name) + " to a client", 1);
    }
    thread_.flush_later(client);
}

void inbound_connections::closed(connection& source, const std::string& reason,
                                 connection::ending cause) {
    const auto it = accepted_.find(source.notes.number);
    if (it == accepted_.end()) return;
    const bool was_ready = source.notes.is_client;
    if (was_ready) --group_.counters.connections;
    const bool malformed = cause == connection::ending::malformed;
    if (malformed) {
        ++group_.counters.malformed;
    } else if (!was_ready) {
        ++group_.counters.refused;
    }
    // A refused node keeps retrying; log the reason once.
    const bool is_repeat = !was_ready && source.notes.has_greeted && reason == last_refusal_;
    if (!was_ready && source.notes.has_greeted) last_refusal_ = reason;
    if (!is_repeat && (malformed || !was_ready)) {
        group_.log("a connection" + (was_ready ? " from " + source.peer().node : std::string()) +
                   " ended: " + reason);
    }
    accepted_.erase(it);
    group_.on_closed(source.notes.number, was_ready);
}

void inbound_connections::abandon_all() {
    is_closed_ = true;
    for (auto& [number, each] : accepted_) each->abandon(true);
}

}  // namespace partita::detail
