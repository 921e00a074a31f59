// The part of a machine's network that stands between a program and the calls that it serves.

#include <algorithm>
#include <cerrno>
#include <utility>

#include "program_network.hpp"

namespace partita::detail {

void program_network::begin_serving(entry it) {
    auto& [key, end] = *it;
    end.served = std::make_unique<served_connection>();
    if (log_) {
        end.served->recorder.emplace(
            log_, call_recorder::ends{hosts_.at(key.peer_host - 1U).node, node_, key.port});
    }
}

void program_network::log_broken_link(entry it) {
    const auto& [key, end] = *it;
    // An address outside the simulated network has no host.
    if (!log_ || end.is_passive || key.peer_host == 0 || key.peer_host > hosts_.size()) return;
    log_->broken_links[{node_, hosts_[key.peer_host - 1U].node}] = now_;
}

std::optional<call_failure> program_network::lasting_failure_of(const route& key) const {
    const node_id caller = hosts_.at(key.peer_host - 1U).node;
    const auto newest =
        std::find_if(lasting_failures_.rbegin(), lasting_failures_.rend(),
                     [&](const auto& it) { return it.first == node_id{} || it.first == caller; });
    return newest == lasting_failures_.rend() ? std::nullopt : std::optional(newest->second);
}

/// A proxy reads all that either side sends, so the program's send buffer is always empty.
void program_network::pass_on(entry it, const relayed_bytes& bytes) {
    auto& [key, end] = *it;
    served_connection& served = *end.served;
    served.is_relayed = true;
    end.connection.consume_all();
    end.connection.write(bytes.to_caller, now_);
    if (bytes.closes_to_caller) end.connection.finish();
    const auto written = static_cast<std::uint32_t>(std::exchange(served.unacknowledged_bytes, 0));
    if (served.has_program_closed) return;
    if (written != 0) report(protocol::tcp_acknowledged{key, written});
    if (served.is_cut_from_program) return;
    report_data(key, bytes.to_program);
    if (bytes.closes_to_program) report(protocol::tcp_finish{key});
    if (bytes.resets_program) report(protocol::tcp_reset{key, ECONNRESET});
    served.is_cut_from_program = bytes.closes_to_program || bytes.resets_program;
    served.has_program_closed = bytes.resets_program;
}

bool program_network::relay_arrivals(entry it, tcp::socket_changes& changes) {
    served_connection& served = *it->second.served;
    std::optional<relayed_bytes> bytes;
    if (served.is_relayed) changes.acknowledged_bytes = 0;
    served.unacknowledged_bytes -= changes.acknowledged_bytes;
    if (!changes.data.empty())
        bytes = served.from_caller(changes.data, lasting_failure_of(it->first), now_);
    if (bytes) {
        served.unacknowledged_bytes += std::exchange(changes.acknowledged_bytes, 0);
        changes.data.clear();
        pass_on(it, *bytes);
    }
    if (served.recorder && changes.is_finished) served.recorder->on_caller_end(now_);
    if (served.recorder && changes.error != 0) served.recorder->on_reset(now_);
    served.has_caller_finished = served.has_caller_finished || changes.is_finished;
    const bool is_over = changes.is_finished && served.has_program_closed;
    if (is_over) it->second.connection.release(now_);
    if (served.is_cut_from_program || served.has_program_closed) changes.is_finished = false;
    if (served.has_program_closed) changes.error = 0;
    return bytes || is_over;
}

bool program_network::relay_write(entry it, std::string_view bytes) {
    served_connection& served = *it->second.served;
    served.unacknowledged_bytes += bytes.size();
    const std::optional<relayed_bytes> others = served.from_program(bytes, now_);
    if (others) pass_on(it, *others);
    return others.has_value();
}

/// The proxy then keeps the connection until the caller ends it.
bool program_network::hides_end(entry it, bool is_closed) {
    served_connection* const served = it->second.served.get();
    if (served == nullptr) return false;
    const bool hides = served->hides_end() && !served->has_caller_finished;
    if (served->recorder) served->recorder->on_program_end(now_, hides);
    served->has_program_closed = served->has_program_closed || (hides && is_closed);
    return hides;
}

// ---- call_port ----

bool program_network::can_fail(proxy_fault fault, const envelope& message) const {
    const std::optional<routed_packet> found = inspect(message);
    if (!found || found->packet.data.empty()) return false;
    const served_connection* const served = endpoints_.at(found->route).served.get();
    return served != nullptr && served->can_fail(fault, found->packet.data);
}

void program_network::fail_call(call_failure failure, const envelope& message) {
    endpoints_.at(inspect(message).value().route).served->fail_next(failure);
}

void program_network::fail_calls(call_failure failure, node_id peer, bool enabled) {
    std::erase(lasting_failures_, std::pair(peer, failure));
    if (enabled) lasting_failures_.emplace_back(peer, failure);
}

bool program_network::end_hangs() {
    const std::size_t earlier = resets_.size();
    for (const auto& [key, end] : endpoints_) {
        if (end.served && end.served->has_hang() && end.connection.is_established())
            resets_.push_back(key);
    }
    return resets_.size() != earlier;
}

}  // namespace partita::detail
