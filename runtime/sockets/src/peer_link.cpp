#include "peer_link.hpp"

#include <algorithm>
#include <array>
#include <deque>
#include <utility>

#include "address.hpp"
#include "node_thread.hpp"

namespace partita::detail {
namespace {

/// The longest backoff for a peer that an overlay keeps requesting.
constexpr duration short_backoff = std::chrono::seconds(1);

/// Whether the host is an IP address. A name may resolve differently later.
bool is_numeric(const std::string& address) {
    const auto parts = parse_address(address);
    boost::system::error_code error;
    if (parts) (void)boost::asio::ip::make_address(parts->host, error);
    return parts && !error;
}

}  // namespace

/// One outgoing connection. Reconnects with exponential backoff. While disconnected, queues
/// messages within socket_limits.
class peer_link::outgoing_lane final : public connection::owner {
   public:
    outgoing_lane(peer_link& link, channel route, std::uint32_t index)
        : link_(link), channel_(route), index_(index) {}
    ~outgoing_lane() override { *is_alive_ = false; }

    [[nodiscard]] bool is_connected() const { return connection_ && connection_->is_ready(); }
    [[nodiscard]] queue_fill fill() const {
        return {queued_bytes(), group_.options.limits.queue_bytes_max};
    }

    void send(envelope_ptr message) {
        const time_point now = options_.monotonic ? thread_.clock() : time_point{};
        const auto answer = gate_.offer(options_, fill(), *message, message->payload.size(), now);
        if (answer == queue_gate::answer::is_full) return thread_.drop(*message, queue_gate::full);
        drop_newest(queue_gate::obsolete);
        if (answer == queue_gate::answer::replaces) {
            newest_ = std::move(message);
            return;
        }
        if (is_connected()) {
            write(std::move(message));
            thread_.flush_later(*connection_);
        } else {
            const bool is_datagram = message->is_letter;
            enqueue(std::move(message));
            if (is_datagram) link_.probe();
        }
        update_counter();
    }

    /// Notifies the peer whether this node requests the link. Only the first thread does this.
    void send_request_state() {
        if (!thread_.is_first() || !is_connected()) return;
        connection_->send_control(link_.is_requested_ ? frame_kind::asking : frame_kind::releasing);
        thread_.flush_later(*connection_);
    }

    /// Drops overlay messages for an unreachable peer. The overlay is notified, and they could be
    /// stale after reconnection.
    void drop_datagrams() {
        drop_waiting("no connection", [](const auto& it) { return it.message->is_letter; });
        update_counter();
    }

    void dial_after(duration delay) {
        is_in_long_backoff_ = delay > short_backoff;
        timer_.expires_after(delay);
        timer_.async_wait([this, is_alive = is_alive_](const error_code& error) {
            // A timer that expired before it was cancelled still runs this handler.
            if (!error && *is_alive && !connection_) dial();
        });
    }

    void shorten_backoff() {
        if (is_in_long_backoff_) dial_after(thread_.outbound().jittered(short_backoff));
    }

    void try_again() {
        if (failures_ == 0 || connection_) return;
        failures_ = 0;
        dial_after(duration{0});
    }

    void on_address_changed() {
        if (connection_) return;
        dials_announced_ = link_.prefers_announced_;
        dial_after(duration{0});
    }

    void reconnect(const std::string& reason) {
        failures_ = 0;
        dials_announced_ = link_.prefers_announced_;
        if (is_connected()) return connection_->close(reason);
        if (connection_) std::exchange(connection_, nullptr)->abandon(false);
        cancel_attempt();
        dial_after(duration{0});
    }

    /// Closes permanently.
    void close() {
        cancel_attempt();
        drop_waiting("disconnected", [](const auto&) { return true; });
        drop_newest("disconnected");
        if (connection_) std::exchange(connection_, nullptr)->abandon(true);
        update_counter();
        if (open_since_) report_loss("disconnected");
    }

   private:
    using error_code = boost::system::error_code;
    using tcp = boost::asio::ip::tcp;

    struct waiting_envelope {
        envelope_ptr message;
        time_point since;
    };

    // ---- connecting ----

    [[nodiscard]] const std::string& address() const {
        return dials_announced_ && !link_.announced_address_.empty() ? link_.announced_address_
                                                                     : link_.spec_.address;
    }

    void dial() {
        is_in_long_backoff_ = false;
        if (link_.spec_.address.empty()) return;
        incarnation_ = group_.incarnation_of(link_.spec_.id);
        const std::uint64_t attempt = ++attempt_;
        timer_.expires_after(group_.options.timing.connect_max);
        timer_.async_wait([this, is_alive = is_alive_, attempt](const error_code& error) {
            if (!error && *is_alive && attempt == attempt_ && !connection_)
                fail("no connection in time");
        });
        if (auto status = check_name("node", link_.spec_.name); !status)
            return fail(status.error().message);
        const auto target = parse_address(address());
        if (!target) return fail(target.error());
        resolver_.async_resolve(
            target->host, target->port,
            [this, is_alive = is_alive_, attempt](const error_code& error, const auto& endpoints) {
                if (!*is_alive || attempt != attempt_) return;
                if (error) return fail(error.message());
                // Use only the first address: trying each could take many times connect_max, and
                // the next attempt resolves the name again.
                connect(*endpoints.begin());
            });
    }

    void connect(const tcp::endpoint& endpoint) {
        const auto socket = std::make_shared<tcp::socket>(thread_.io());
        socket->async_connect(endpoint, [this, is_alive = is_alive_, attempt = attempt_,
                                         socket](const error_code& error) {
            if (!*is_alive || attempt != attempt_) return;
            if (error) return fail(error.message());
            timer_.cancel();
            connection_ = std::make_shared<connection>(
                thread_.environment(), std::move(*socket), *this, group_.identity(),
                dial_options{{std::string(channel_.name), index_, options_.parallelism},
                             link_.spec_.name,
                             options_.compression});
            connection_->start();
        });
    }

    void cancel_attempt() {
        ++attempt_;
        timer_.cancel();
        resolver_.cancel();
    }

    void ready(connection& target) override {
        const node_identity& peer = target.peer();
        const peer_spec spec{target.peer_id, peer.node, link_.spec_.address, peer.tag};
        if (!thread_.outbound().on_handshake(link_, spec, peer.incarnation))
            return;  // the link is closed
        link_.prefers_announced_ = dials_announced_;
        incarnation_ = peer.incarnation;
        open_since_ = thread_.clock();
        last_errors_ = {};
        ++group_.counters.connections;
        for (waiting_envelope& each : waiting_) write(std::move(each.message));
        waiting_.clear();
        waiting_bytes_ = 0;
        if (!link_.is_requested_) send_request_state();
        thread_.flush_later(target);
        group_.lane_opened(link_.spec_, incarnation_, channel_.hash);
    }

    void received(connection&, envelope_ptr) override {}

    // ---- failures ----

    void closed(connection& target, const std::string& reason, connection::ending cause) override {
        if (cause == connection::ending::malformed) ++group_.counters.malformed;
        if (target.queued_bytes() != 0) ++group_.counters.messages_shed;
        fail(reason, cause);
    }

    /// Ends a connection or an attempt to make one, and plans the next attempt.
    void fail(const std::string& reason, connection::ending cause = connection::ending::broken) {
        const socket_timing& timing = group_.options.timing;
        cancel_attempt();
        connection_.reset();
        if (open_since_) {
            // A short-lived connection does not reset the backoff.
            if (thread_.clock() - *open_since_ >= timing.reconnect_most) failures_ = 0;
            if (cause != connection::ending::orderly)
                group_.log("connection to " + link_.spec_.name + " lost: " + reason);
            report_loss(reason);
        } else {
            report_failed_attempt(reason);
        }
        update_counter();
        if (link_.is_closed_) return;
        // Do not redial this node's own address, which discovery often returns.
        const bool is_own = cause == connection::ending::itself && link_.spec_.id == node_id{};
        if (is_own && is_numeric(link_.spec_.address)) return;

        if (newest_) enqueue(std::move(newest_));
        const bool is_down = !group_.down_reason(link_.spec_.id).empty();
        if (is_down) link_.drop_datagrams();
        drop_waiting("no connection", [&, now = thread_.clock()](const auto& it) {
            return now - it.since >= group_.options.limits.queue_time_max;
        });
        const auto backoff = timing.reconnect_least * (1LL << std::min(failures_++, 20U));
        dial_after(thread_.outbound().jittered(std::min<duration>(backoff, timing.reconnect_most)));
        // The peer may still be at the other address.
        if (!is_down && dials_announced_ != link_.prefers_announced_) shorten_backoff();
    }

    void report_loss(const std::string& reason) {
        open_since_.reset();
        --group_.counters.connections;
        group_.lane_lost(link_.spec_.id, incarnation_, channel_.hash, reason);
    }

    /// Also switches to the other address, if there is one.
    void report_failed_attempt(const std::string& reason) {
        // Log a repeated error once.
        if (std::exchange(last_errors_.at(dials_announced_ ? 1 : 0), reason) != reason)
            group_.log("no connection to " + address() + ": " + reason);
        const bool has_two_addresses = !link_.announced_address_.empty();
        if (!has_two_addresses || dials_announced_ != link_.prefers_announced_)
            group_.unreachable(link_.spec_.id, incarnation_, reason);
        dials_announced_ = has_two_addresses && !dials_announced_;
    }

    // ---- queued messages ----

    /// Requires: connected.
    void write(envelope_ptr message) {
        if (const envelope_ptr unsent = connection_->send(std::move(message)))
            thread_.drop_too_long(*unsent);
    }

    void drained(connection&) override {
        if (newest_ && queued_bytes() == 0) send(std::move(newest_));
        update_counter();
    }

    void enqueue(envelope_ptr message) {
        waiting_bytes_ += message->payload.size();
        waiting_.push_back({std::move(message), thread_.clock()});
    }

    void drop_newest(std::string_view reason) {
        if (newest_) thread_.drop(*std::exchange(newest_, nullptr), reason);
    }

    void drop_waiting(std::string_view reason,
                      const std::function<bool(const waiting_envelope&)>& matches) {
        std::erase_if(waiting_, [&](const waiting_envelope& each) {
            if (!matches(each)) return false;
            thread_.drop(*each.message, reason);
            waiting_bytes_ -= each.message->payload.size();
            return true;
        });
    }

    [[nodiscard]] std::size_t queued_bytes() const {
        return waiting_bytes_ + (connection_ ? connection_->queued_bytes() : 0);
    }

    /// Updates this lane's share of the node's queued_bytes counter.
    void update_counter() {
        const std::size_t bytes = queued_bytes();
        group_.counters.queued_bytes.fetch_add(bytes - counted_bytes_, std::memory_order_relaxed);
        counted_bytes_ = bytes;
    }

    peer_link& link_;
    node_thread& thread_ = link_.thread_;
    node_group& group_ = thread_.group();
    channel channel_;
    const channel_options& options_ = group_.channels->of(channel_);
    std::uint32_t index_;

    std::shared_ptr<connection> connection_;
    std::deque<waiting_envelope> waiting_;  // for a connection
    std::size_t waiting_bytes_ = 0;
    std::size_t counted_bytes_ = 0;
    queue_gate gate_;
    // On a monotonic channel, the newest message waits here, where it can still be replaced.
    envelope_ptr newest_;

    tcp::resolver resolver_{thread_.io()};
    boost::asio::steady_timer timer_{thread_.io()};
    std::uint64_t incarnation_ = 0;  // the peer's incarnation; 0: unknown
    std::uint64_t attempt_ = 0;      // results of older attempts are ignored
    unsigned failures_ = 0;          // in a row
    bool dials_announced_ = false;   // false: the primary address
    bool is_in_long_backoff_ = false;
    std::optional<time_point> open_since_;
    std::array<std::string, 2> last_errors_;  // of the primary and the announced address
    std::shared_ptr<bool> is_alive_ = std::make_shared<bool>(true);  // for pending handlers
};

peer_link::peer_link(node_thread& thread, peer_spec spec, bool is_requested)
    : thread_(thread), spec_(std::move(spec)), is_requested_(is_requested) {
    if (spec_.name.empty() && spec_.id != node_id{}) spec_.name = spec_.id.name();
    const duration jitter = thread_.group().options.timing.connection_jitter;
    const duration delay = jitter > duration{0} ? thread_.outbound().jittered(jitter) : duration{0};
    for (const channel_options& each : thread_.group().channels->declared()) {
        const channel route(each.name);
        for (std::uint32_t index = 0; index < each.parallelism; ++index) {
            if (thread_.thread_of_lane(route, index) == thread_.number())
                lane_of(route, index, delay);
        }
    }
}

peer_link::~peer_link() = default;

peer_link::outgoing_lane& peer_link::lane_of(const channel& route, std::uint32_t index,
                                             duration delay) {
    std::unique_ptr<outgoing_lane>& slot = lanes_[{route.hash, index}];
    if (!slot) {
        slot = std::make_unique<outgoing_lane>(*this, route, index);
        slot->dial_after(delay);
    }
    return *slot;
}

void peer_link::close() {
    is_closed_ = true;
    for (auto& [key, lane] : lanes_) lane->close();
}

void peer_link::send(envelope_ptr message, std::uint32_t index) {
    outgoing_lane& lane = lane_of(message->channel, index, duration{0});
    lane.send(std::move(message));
}

queue_fill peer_link::fill_of(const channel& route, std::uint32_t index) const {
    const auto it = lanes_.find({route.hash, index});
    return it != lanes_.end() ? it->second->fill() : queue_fill{};
}

bool peer_link::is_connected() const {
    return std::ranges::any_of(lanes_, [](const auto& it) { return it.second->is_connected(); });
}

void peer_link::set_identity(const peer_spec& peer, std::uint64_t incarnation) {
    spec_ = peer;
    incarnation_ = std::max(incarnation_, incarnation);
}

void peer_link::set_requested(bool is_requested) {
    if (std::exchange(is_requested_, is_requested) == is_requested) return;
    for (auto& [key, lane] : lanes_) lane->send_request_state();
}

void peer_link::probe() {
    if (spec_.address.empty()) {
        thread_.outbound().report_unknown_address(spec_.id);
        return drop_datagrams();
    }
    thread_.group().requested_again(spec_.id);
    shorten_backoff();
}

void peer_link::try_again() {
    for (auto& [key, lane] : lanes_) lane->try_again();
}

void peer_link::shorten_backoff() {
    for (auto& [key, lane] : lanes_) lane->shorten_backoff();
}

void peer_link::drop_datagrams() {
    for (auto& [key, lane] : lanes_) lane->drop_datagrams();
}

void peer_link::reconnect(const std::string& reason) {
    for (auto& [key, lane] : lanes_) lane->reconnect(reason);
}

void peer_link::on_announced_address(const std::string& address, bool is_restart) {
    const bool differs = !address.empty() && address != spec_.address;
    if (is_restart) prefers_announced_ = differs;
    // Keep it as a fallback: the primary address may fail or reach another node of that name.
    if (differs) announced_address_ = address;
    if (announced_address_ == spec_.address) announced_address_.clear();
}

void peer_link::move_to(const std::string& address) {
    if (spec_.address.empty()) spec_.address = address;
    on_announced_address(address, true);
    for (auto& [key, lane] : lanes_) lane->on_address_changed();
}

void peer_link::found_at(const std::string& address) {
    const std::string previous = std::exchange(spec_.address, address);
    if (announced_address_.empty() || announced_address_ == address) announced_address_ = previous;
    prefers_announced_ = false;
    for (auto& [key, lane] : lanes_) lane->on_address_changed();
}

}  // namespace partita::detail
