#include "peer_lane.hpp"

#include <algorithm>
#include <utility>

#include <partita/runtime/queue_limits.hpp>

#include <partita/runtime/detail/delivery_stamp.hpp>
#include "address.hpp"
#include "node_thread.hpp"
#include "peer_link.hpp"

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

/// A relay can get a monotonic message after a newer one.
bool is_replaced(const envelope& waiting, const envelope& next) {
    const auto version_of = [](const envelope& it) {
        return it.delivery ? it.delivery->version : 0;
    };
    return queue_gate::subject_of(waiting) == queue_gate::subject_of(next) &&
           version_of(waiting) <= version_of(next);
}

}  // namespace

peer_lane::peer_lane(peer_link& link, node_thread& thread, channel route, std::uint32_t index)
    : link_(link),
      thread_(thread),
      group_(thread.group()),
      channel_(route),
      options_(group_.channels->of(route)),
      index_(index),
      resolver_(thread.io()),
      timer_(thread.io()),
      expiry_(thread.io()) {}

// ---- dialling ----------------------------------------------------------------------------------

const std::string& peer_lane::address() const {
    return dials_announced_ && !link_.announced_address_.empty() ? link_.announced_address_
                                                                 : link_.spec_.address;
}

bool peer_lane::is_idle() const {
    return !connection_ && unchosen_.empty() && !is_connecting_ && !dialled_ && !is_handed_over_ &&
           !link_.is_closed_;
}

void peer_lane::dial_after(duration delay) {
    if (!is_idle()) return;
    is_in_long_backoff_ = delay > short_backoff;
    timer_.expires_after(delay);
    timer_.async_wait([this, is_alive = is_alive_](const boost::system::error_code& error) {
        // A timer that expired before it was cancelled still runs this handler.
        if (!error && *is_alive && is_idle()) ask_or_dial();
    });
}

void peer_lane::dial_on_request() {
    if (is_idle()) dial();
}

void peer_lane::shorten_backoff() {
    if (is_in_long_backoff_) dial_after(thread_.outbound().jittered(short_backoff));
}

void peer_lane::try_again() {
    if (std::exchange(failures_, 0) != 0) dial_after(duration{0});
}

void peer_lane::on_address_changed() {
    if (dialled_) return;
    dials_announced_ = link_.prefers_announced_;
    cancel_connect();
    dial_after(duration{0});
}

void peer_lane::ask_or_dial() {
    const node_id peer = link_.spec_.id;
    if ((has_asked_ && !address().empty()) || !group_.is_dialled_by(peer)) return dial();
    has_asked_ = true;
    group_.first_thread().post_to_links([peer, route = channel_, index = index_](auto& links) {
        if (peer_link* const link = links.link_to(peer)) link->request_dial(route, index);
    });
    dial_after(group_.options.timing.connect_max);
    is_in_long_backoff_ = false;
}

void peer_lane::dial() {
    is_in_long_backoff_ = has_asked_ = false;
    if (link_.spec_.address.empty()) return;
    is_connecting_ = true;
    dialled_incarnation_ = group_.incarnation_of(link_.spec_.id);
    const std::uint64_t attempt = ++attempt_;
    timer_.expires_after(group_.options.timing.connect_max);
    timer_.async_wait([this, is_alive = is_alive_, attempt](const auto& error) {
        if (!error && *is_alive && attempt == attempt_) fail_dial("no connection in time");
    });
    if (auto status = check_name("node", link_.spec_.name); !status)
        return fail_dial(status.error().message);
    const auto target = parse_address(address());
    if (!target) return fail_dial(target.error());
    resolver_.async_resolve(
        target->host, target->port,
        [this, is_alive = is_alive_, attempt](const auto& error, const auto& endpoints) {
            if (!*is_alive || attempt != attempt_) return;
            if (error) return fail_dial(error.message());
            // Use only the first address: trying each could take many times connect_max, and the
            // next attempt resolves the name again.
            connect(*endpoints.begin());
        });
}

void peer_lane::connect(const tcp::endpoint& endpoint) {
    const auto socket = std::make_shared<tcp::socket>(thread_.io());
    socket->async_connect(endpoint, [this, is_alive = is_alive_, attempt = attempt_,
                                     socket](const boost::system::error_code& error) {
        if (!*is_alive || attempt != attempt_) return;
        if (error) return fail_dial(error.message());
        cancel_connect();
        const peer_spec& peer = link_.spec_;
        const dial_options options{
            .lane = {.channel = std::string(channel_.name),
                     .index = index_,
                     .count = std::max(options_.parallelism, index_ + 1),
                     .lost_turn = connection_ ? 0 : turn_.number},
            .expected_node = peer.id != node_id{} ? peer.id : node_id(peer.name)};
        const auto dialled = std::make_shared<connection>(thread_.environment(), std::move(*socket),
                                                          *this, group_.identity(), options);
        dialled_ = dialled;
        dialled->start();
    });
}

void peer_lane::cancel_connect() {
    if (!std::exchange(is_connecting_, false)) return;
    ++attempt_;
    timer_.cancel();
    resolver_.cancel();
}

void peer_lane::abandon_dial() {
    if (dialled_) std::exchange(dialled_, nullptr)->abandon(false);
}

void peer_lane::ready(connection& source) {
    const auto keep_alive = std::exchange(dialled_, nullptr);
    is_handed_over_ = true;
    link_.prefers_announced_ = dials_announced_;
    if (is_dialable(source.peer().address))
        link_.on_announced_address(source.peer().address, false);
    thread_.outbound().on_dialled(link_, source, channel_);
}

/// Also switches to the other address, if there is one.
void peer_lane::fail_dial(const std::string& reason, connection::ending cause) {
    cancel_connect();
    dialled_.reset();
    if (!is_idle()) return;
    // Log a repeated error once.
    if (std::exchange(last_errors_.at(dials_announced_ ? 1 : 0), reason) != reason)
        group_.log("no connection to " + address() + ": " + reason);
    const bool has_two_addresses = !link_.announced_address_.empty();
    if (!has_two_addresses || dials_announced_ != link_.prefers_announced_)
        group_.unreachable(link_.spec_.id, dialled_incarnation_, reason);
    dials_announced_ = has_two_addresses && !dials_announced_;
    // Do not redial this node's own address, which discovery often returns.
    const bool is_own = cause == connection::ending::itself && link_.spec_.id == node_id{};
    if (!is_own || !is_numeric(link_.spec_.address)) back_off();
}

/// Plans the next attempt.
void peer_lane::back_off() {
    if (!is_idle()) return;
    const socket_timing& timing = group_.options.timing;
    const bool is_down = !group_.down_reason(link_.spec_.id).empty();
    if (is_down) link_.drop_datagrams();
    const auto backoff = timing.reconnect_least * (1LL << std::min(failures_++, 20U));
    dial_after(thread_.outbound().jittered(std::min<duration>(backoff, timing.reconnect_most)));
    // The peer may still be at the other address.
    if (!is_down && dials_announced_ != link_.prefers_announced_) shorten_backoff();
}

// ---- choosing a connection ---------------------------------------------------------------------

bool peer_lane::chooses() const { return group_.self.id < link_.spec_.id; }

void peer_lane::offer(const std::shared_ptr<connection>& offered) {
    if (!offered->is_accepted()) is_handed_over_ = false;
    unchosen_.push_back(offered);
    if (chooses()) {
        const std::uint64_t incarnation = offered->peer().incarnation;
        const bool is_lost = offered->is_accepted() && offered->lane().lost_turn == turn_.number;
        if (connection_ && !is_lost && incarnation <= turn_.incarnation) return discard(*offered);
        const std::uint64_t number = group_.next_turn();
        offered->send_control(frame_kind::turn, encode_turn(number));
        adopt(*offered, number);
    }
    offered->resume(*this);
}

bool peer_lane::on_turn(connection& source, std::span<const std::byte> body) {
    const auto number = decode_turn(body);
    if (!number || chooses() || &source == connection_.get()) return false;
    const std::uint64_t incarnation = source.peer().incarnation;
    const bool is_stale = incarnation == turn_.incarnation
                              ? *number <= turn_.number
                              : connection_ && incarnation < turn_.incarnation;
    if (is_stale) {
        discard(source);
        back_off();
    } else {
        adopt(source, *number);
    }
    return true;
}

/// Requires: `chosen` is in unchosen_.
void peer_lane::adopt(connection& chosen, std::uint64_t number) {
    if (connection_) connection_->close("replaced by a newer connection");
    connection_ = chosen.shared_from_this();
    std::erase(unchosen_, connection_);
    turn_ = {chosen.peer().incarnation, number};
    open_since_ = thread_.clock();
    last_errors_ = {};
    has_asked_ = false;
    chosen.set_compression(options_.compression);
    link_.on_lane_connected(*this);
    waiting_weight_ = 0;
    for (waiting_envelope& each : std::exchange(waiting_, {}))
        pass_on_accepted(std::move(each.message));
    if (newest_) pass_on_accepted(std::move(newest_));
    publish_fill();
    thread_.flush_later(chosen);
    // A peer with a higher parallelism has further lanes, on which this node does not send.
    if (index_ < options_.parallelism)
        group_.lane_opened(link_.spec_, turn_.incarnation, channel_.hash);
}

/// Closes a connection in unchosen_.
void peer_lane::discard(connection& source) {
    const auto keep_alive = source.shared_from_this();
    std::erase(unchosen_, keep_alive);
    source.abandon(true);
    (void)group_.remove_connection(source);
}

bool peer_lane::on_control(connection& source, frame_kind kind, std::span<const std::byte> body) {
    if (kind == frame_kind::turn) return on_turn(source, body);
    return &source == connection_.get() && link_.on_control(kind, body);
}

void peer_lane::send_control(frame_kind kind, std::span<const std::byte> body) {
    connection_->send_control(kind, body);
    thread_.flush_later(*connection_);
}

void peer_lane::received(connection& source, envelope_ptr message) {
    if (&source != connection_.get())
        return source.close("a message before the turn", connection::ending::malformed);
    message->channel = channel_;
    thread_.receive(source, std::move(message));
}

// ---- closing -----------------------------------------------------------------------------------

void peer_lane::closed(connection& source, const std::string& reason, connection::ending cause) {
    if (cause == connection::ending::malformed) ++group_.counters.malformed;
    if (&source == dialled_.get()) return fail_dial(reason, cause);
    const bool was_chosen = &source == connection_.get();
    if (cause == connection::ending::malformed ||
        (was_chosen && cause != connection::ending::orderly))
        group_.log("connection to " + link_.spec_.name + " lost: " + reason);
    if (was_chosen) end_turn(reason);
    std::erase(unchosen_, source.shared_from_this());
    if (group_.remove_connection(source)) {
        group_.first_thread().post_to_links([peer = source.peer_id, was_chosen](auto& links) {
            links.on_peer_disconnected(peer, was_chosen);
        });
    }
    back_off();
}

/// Gives up connection_, which is closed.
void peer_lane::end_turn(const std::string& reason) {
    const std::shared_ptr<connection> ended = std::exchange(connection_, nullptr);
    thread_.stop_polling(*ended);
    if (const std::uint64_t count = ended->unsent().messages; count != 0) {
        group_.counters.messages_shed += count;
        group_.count_loss("connection ended", "unsent to " + link_.spec_.name, count);
    }
    // A short-lived connection does not reset the backoff.
    if (thread_.clock() - open_since_ >= group_.options.timing.reconnect_most) failures_ = 0;
    if (index_ < options_.parallelism)
        group_.lane_lost(link_.spec_.id, turn_.incarnation, channel_.hash, reason);
    if (newest_) pass_on_accepted(std::move(newest_));
    publish_fill();
}

void peer_lane::reconnect(std::uint64_t incarnation, const std::string& reason) {
    std::vector<std::shared_ptr<connection>> all = unchosen_;
    if (connection_) all.push_back(connection_);
    for (const auto& each : all) {
        if (each->peer().incarnation < incarnation) each->close(reason);
    }
    failures_ = 0;
    on_address_changed();
}

void peer_lane::close() {
    cancel_connect();
    timer_.cancel();
    while (!unchosen_.empty()) discard(*unchosen_.back());
    if (newest_) pass_on_accepted(std::move(newest_));
    if (connection_) {
        connection_->abandon(true);
        (void)group_.remove_connection(*connection_);
        end_turn("disconnected");
    }
    drop_waiting("disconnected", [](const auto&) { return true; });
    if (std::exchange(is_published_, false))
        thread_.gauges().remove({link_.spec_.id, channel_.hash, index_});
}

// ---- queued messages ---------------------------------------------------------------------------

queue_fill peer_lane::fill() const {
    return {waiting_weight_ + (connection_ ? connection_->unsent().weight : 0),
            group_.options.limits.queue_bytes_max};
}

/// Losing a message can send another one on this lane, so that comes last.
void peer_lane::send(envelope_ptr message) {
    if (link_.is_closed_) return thread_.lose(*message, "disconnected");
    if (!std::exchange(is_published_, true))
        thread_.gauges().add({link_.spec_.id, channel_.hash, index_}, published_weight_);
    const time_point now = options_.monotonic ? thread_.clock() : time_point{};
    const auto answer = gate_.offer(options_, fill(), *message, weight_of(*message), now);
    if (answer == queue_gate::answer::is_full) return thread_.lose(*message, queue_gate::full);
    if (newest_ && is_replaced(*newest_, *message))
        thread_.drop_obsolete(*std::exchange(newest_, nullptr));
    if (newest_) pass_on_accepted(std::move(newest_));
    if (answer == queue_gate::answer::replaces) {
        newest_ = std::move(message);
        return;
    }
    const bool needs_probe = message->is_letter && !connection_;
    const envelope_ptr unsent = pass_on(std::move(message));
    publish_fill();
    if (needs_probe) link_.probe();
    if (unsent) thread_.lose(*unsent, too_long);
}

envelope_ptr peer_lane::pass_on(envelope_ptr message) {
    if (connection_) {
        thread_.flush_later(*connection_);
        return connection_->send(std::move(message));
    }
    waiting_weight_ += weight_of(*message);
    waiting_.push_back({std::move(message), thread_.clock()});
    if (waiting_.size() == 1) plan_expiry();
    return nullptr;
}

/// Looks ten times within the limit, so that a stream of messages takes few scans.
void peer_lane::plan_expiry() {
    const duration limit = group_.options.limits.queue_time_max;
    expiry_.expires_after(std::max<duration>(limit / 10, std::chrono::milliseconds(1)));
    expiry_.async_wait([this, is_alive = is_alive_, limit](const boost::system::error_code& error) {
        if (error || !*is_alive) return;
        drop_waiting("no connection", [limit, now = thread_.clock()](const auto& it) {
            return now - it.since >= limit;
        });
        if (!waiting_.empty()) plan_expiry();
    });
}

void peer_lane::pass_on_accepted(envelope_ptr message) {
    if (envelope_ptr unsent = pass_on(std::move(message)))
        thread_.lose_later(std::move(unsent), too_long);
}

void peer_lane::drained(connection& source) {
    if (newest_ && source.queued_bytes() == 0) send(std::move(newest_));
    publish_fill();
}

void peer_lane::drop_datagrams() {
    drop_waiting("no connection", [](const auto& it) { return it.message->is_letter; });
}

/// `reason` is a constant.
void peer_lane::drop_waiting(std::string_view reason,
                             const std::function<bool(const waiting_envelope&)>& matches) {
    for (waiting_envelope& each : waiting_) {
        if (!matches(each)) continue;
        waiting_weight_ -= weight_of(*each.message);
        thread_.lose_later(std::move(each.message), reason);
    }
    std::erase_if(waiting_, [](const waiting_envelope& each) { return !each.message; });
    publish_fill();
}

void peer_lane::publish_fill() {
    const std::uint64_t weight = fill().waiting;
    thread_.counters.queued_bytes.add(weight - published_weight_.load(std::memory_order_relaxed));
    published_weight_.store(weight, std::memory_order_relaxed);
}

}  // namespace partita::detail
