#include "tcp_connection.hpp"

#include <algorithm>
#include <cerrno>
#include <utility>

#include <partita/text/assert.hpp>

namespace partita::detail::tcp {
namespace {

using namespace std::chrono_literals;

// The defaults of Linux; see tcp(7).
constexpr duration handshake_interval = 1s;
constexpr duration retry_interval_min = 200ms;
constexpr duration retry_interval_max = 120s;
constexpr std::uint32_t request_retries_max = 6;  // fails after 127 s
constexpr std::uint32_t answer_retries_max = 5;   // 63 s
constexpr std::uint32_t data_retries_max = 15;    // 925 s
constexpr std::uint32_t orphan_retries_max = 8;   // 102 s
constexpr duration lingering_time = 60s;          // in FIN_WAIT2 and in TIME_WAIT
/// Before a request is repeated that the peer took for part of an older connection.
constexpr duration stale_peer_interval = 8ms;

constexpr duration split_time = 100us;
/// As long as Nagle's algorithm waits for a delayed acknowledgement.
constexpr duration join_time_max = 40ms;

}  // namespace

packet reset_for(const packet& stray) {
    PARTITA_ASSERT(stray.kind != packet_kind::reset);
    if (stray.kind == packet_kind::connect)
        return {.kind = packet_kind::reset, .acknowledged = stray.sequence + 1};
    return {.kind = packet_kind::reset, .sequence = stray.acknowledged};
}

connection::connection(const opening& start, time_point now)
    : cuts_(start.cuts),
      joins_(start.joins),
      random_(start.seed),
      outgoing_(start.first + 1),
      first_(start.first),
      acknowledged_(first_),
      next_(first_),
      sent_end_(first_),
      old_writes_end_(outgoing_.end()),
      incoming_(0, start.receive_bytes),
      last_attempt_(now),
      idle_since_(now) {}

connection::connection(const opening& start, const packet& request, time_point now)
    : connection(start, now) {
    PARTITA_ASSERT(request.kind == packet_kind::connect);
    is_active_ = false;
    answer(request);
}

// ---- from the socket ----

void connection::write(std::string_view bytes, time_point now) {
    if (bytes.empty() || is_finishing_ || is_closed()) return;
    if (!is_in_flight() && !has_unsent_data()) restart_retries(now);
    if (cuts_ && bytes.size() > segment_bytes) {
        // One cut is enough to expose a reader, and keeps large transfers cheap.
        const std::uint64_t choices = std::min(bytes.size() - 1, merged_bytes_max) / segment_bytes;
        const std::uint64_t length = (1 + random_.below(choices)) * segment_bytes;
        outgoing_.append(bytes.substr(0, length), true);
        bytes.remove_prefix(length);
    }
    outgoing_.append(bytes, false);
}

void connection::discard_new_writes() {
    const position kept_end = outgoing_.end_of_write(std::max(old_writes_end_, sent_end_));
    if (kept_end < outgoing_.end()) outgoing_.discard_from(kept_end);
}

void connection::finish() { is_finishing_ = true; }

void connection::release(time_point now) {
    finish();
    is_released_ = true;
    if (phase_ != phase::open || incoming_.has_data()) return abort(0);
    if (has_delivered_all()) expiry_ = now + lingering_time;
}

void connection::abort(int error) {
    if (phase_ == phase::answering || is_established()) {
        // Linux completes the handshake before connect() returns, so the peer sees the connection.
        if (owes_third_packet_) urgent_.push_back(make_packet(packet_kind::ack, sent_end_));
        urgent_.push_back(make_packet(packet_kind::reset, sent_end_));
    }
    close(error);
}

void connection::consume(std::uint64_t bytes, std::uint64_t receive_bytes) {
    incoming_.consume(bytes, receive_bytes);
}

void connection::configure(const options& chosen, time_point now) {
    if (options_.keepalive_idle == duration{}) idle_since_ = now;
    options_ = chosen;
}

void connection::close(int error) {
    if (is_closed()) return;
    if (!is_pending()) changes_.error = error;
    phase_ = phase::closed;
    hold_.reset();
}

// ---- receiving ----

bool connection::is_complete() const { return has_delivered_all() && incoming_.is_finished(); }

bool connection::acknowledges_own_packet(const packet& arrival) const {
    return first_ < arrival.acknowledged && arrival.acknowledged <= sent_end_;
}

bool connection::yields_to(const packet& arrival) const {
    return arrival.kind == packet_kind::connect && arrival.sequence >= incoming_.next() &&
           (is_pending() || (is_complete() && !hold_));
}

void connection::answer(const packet& request) {
    phase_ = phase::answering;
    peer_first_ = request.sequence;
    incoming_ = receive_buffer(peer_first_ + 1, incoming_.capacity());
    next_ = first_;
}

void connection::establish() {
    phase_ = phase::open;
    changes_.is_connected = true;
}

void connection::receive(packet arrival, time_point now) {
    if (is_closed()) return;
    if (phase_ == phase::requesting) return receive_while_requesting(arrival, now);
    if (arrival.kind == packet_kind::reset) return receive_reset(arrival);
    const bool is_current = acknowledges_own_packet(arrival) && arrival.sequence >= peer_first_;
    if (phase_ == phase::answering) {
        if (arrival.kind == packet_kind::connect) {
            if (arrival.sequence == peer_first_) next_ = first_;
            return;
        }
        if (!is_current) return urgent_.push_back(reset_for(arrival));
        establish();
    } else if (!is_current || arrival.kind == packet_kind::accept) {
        // A peer that has lost this connection answers the acknowledgement with a reset (RFC 5961,
        // 4.2). A bare acknowledgement gets none, so that two ends cannot exchange them endlessly.
        if (arrival.kind != packet_kind::ack) owes_acknowledgement_ = true;
        return;
    }
    receive_acknowledgement(arrival, now);
    receive_content(std::move(arrival), now);
}

void connection::receive_while_requesting(const packet& arrival, time_point now) {
    if (arrival.kind == packet_kind::connect) return answer(arrival);  // both ends connect at once
    if (!acknowledges_own_packet(arrival)) {
        if (arrival.kind == packet_kind::reset) return;
        urgent_.push_back(reset_for(arrival));
        if (retries_ == 0 && !std::exchange(retries_soon_, true)) last_attempt_ = now;
    } else if (arrival.kind == packet_kind::reset) {
        close(ECONNREFUSED);
    } else if (arrival.kind == packet_kind::accept) {
        answer(arrival);
        establish();
        receive_acknowledgement(arrival, now);
        owes_acknowledgement_ = owes_third_packet_ = true;
    }
}

void connection::receive_reset(const packet& arrival) {
    if (arrival.sequence != incoming_.next()) {
        // It has overtaken data, or is not for this connection (RFC 5961, 3.2).
        if (arrival.sequence > incoming_.next()) owes_acknowledgement_ = true;
    } else if (is_released_ || !is_complete()) {
        close(phase_ == phase::answering ? ECONNREFUSED : ECONNRESET);
    }
}

void connection::receive_acknowledgement(const packet& arrival, time_point now) {
    idle_since_ = now;
    unanswered_probes_ = 0;
    window_end_ = std::max(window_end_, arrival.acknowledged + arrival.window);
    if (arrival.acknowledged <= acknowledged_) return;
    acknowledged_ = arrival.acknowledged;
    next_ = std::max(next_, acknowledged_);
    const position data_end = std::min(acknowledged_, outgoing_.end());
    changes_.acknowledged_bytes += data_end - outgoing_.start();
    outgoing_.discard_before(data_end);
    if (timed_end_ != 0 && acknowledged_ >= timed_end_) {
        measure_round_trip(now - timed_since_);
        timed_end_ = 0;
    }
    restart_retries(now);
    if (is_released_ && has_delivered_all()) expiry_ = now + lingering_time;
}

void connection::receive_content(packet arrival, time_point now) {
    // A probe is a bare acknowledgement with an old position.
    if (arrival.kind != packet_kind::ack || arrival.sequence < incoming_.next())
        owes_acknowledgement_ = true;
    if (arrival.kind == packet_kind::close) {
        incoming_.finish_at(arrival.sequence);
        if (expiry_ != never) expiry_ = now + lingering_time;
    } else if (arrival.kind == packet_kind::data) {
        if (arrival.sequence + arrival.data.size() <= incoming_.next()) return;
        if (is_released_) return abort(0);
        incoming_.insert(arrival.sequence, std::move(arrival.data));
        if (hold_ && hold_->ends_with_data) hold_.reset();
    }
}

void connection::split_at(position from, time_point now) {
    if (phase_ == phase::open && incoming_.has_data()) hold_ = {from, now + split_time, false};
}

void connection::join_with_next(time_point now) {
    if (phase_ == phase::open && incoming_.has_data())
        hold_ = {peer_first_, now + join_time_max, true};
}

socket_changes connection::take_changes() {
    changes_.data = incoming_.take(hold_ ? hold_->from : incoming_.next());
    if (incoming_.is_finished() && !incoming_.has_data())
        changes_.is_finished = !std::exchange(has_reported_finish_, true);
    socket_changes changes = std::exchange(changes_, {});
    return is_released_ ? socket_changes{} : std::move(changes);
}

// ---- sending ----

packet connection::make_packet(packet_kind kind, position sequence) {
    if (kind == packet_kind::connect) return {.kind = kind, .sequence = sequence};
    owes_acknowledgement_ = owes_third_packet_ = false;
    return {.kind = kind,
            .sequence = sequence,
            .acknowledged = incoming_.next(),
            .window = incoming_.offer_window()};
}

std::uint64_t connection::sendable_bytes() const {
    const std::uint64_t room = std::min(std::max(window_end_, next_) - next_, merged_bytes_max);
    const std::uint64_t whole = outgoing_.whole_pieces(next_, room, joins_ || has_backlog_);
    if (whole != 0) return whole;
    // The next acknowledgement may bring more room. Waiting for it avoids ever smaller packets.
    if (room < merged_bytes_max && next_ != acknowledged_) return 0;
    if (room >= segment_bytes) return room - room % segment_bytes;
    return fills_window_ || next_ < sent_end_ ? room : 0;
}

std::optional<packet> connection::next_in_sequence() {
    if (is_closed()) return std::nullopt;
    if (phase_ != phase::open) {
        if (next_ != first_) return std::nullopt;
        return make_packet(phase_ == phase::requesting ? packet_kind::connect : packet_kind::accept,
                           next_++);
    }
    // After a timeout, only one packet is sent until the peer answers.
    if (retries_ != 0 && next_ != acknowledged_) return std::nullopt;
    if (is_finishing_ && next_ == outgoing_.end()) return make_packet(packet_kind::close, next_++);
    const std::uint64_t bytes = has_unsent_data() ? sendable_bytes() : 0;
    if (bytes == 0) return std::nullopt;
    packet result = make_packet(packet_kind::data, next_);
    result.data = outgoing_.copy(next_, bytes);
    next_ += bytes;
    return result;
}

std::optional<packet> connection::next_packet(time_point now) {
    if (!urgent_.empty()) {
        packet first = std::move(urgent_.front());
        urgent_.erase(urgent_.begin());
        return first;
    }
    std::optional<packet> result = next_in_sequence();
    fills_window_ = false;
    if (!result) {
        has_backlog_ = has_unsent_data();
        old_writes_end_ = outgoing_.end();
        return result;
    }
    if (!is_in_flight()) restart_retries(now);
    // The acknowledgement of a repeated packet is no sample (Karn's algorithm).
    if (result->sequence < sent_end_) {
        timed_end_ = 0;
    } else if (timed_end_ == 0) {
        timed_end_ = next_;
        timed_since_ = now;
    }
    sent_end_ = std::max(sent_end_, next_);
    return result;
}

std::optional<packet> connection::next_acknowledgement() {
    if (is_closed() || phase_ == phase::requesting) return std::nullopt;
    if (!owes_acknowledgement_ && !incoming_.owes_window()) return std::nullopt;
    return make_packet(packet_kind::ack, sent_end_);
}

// ---- timeouts ----

/// RFC 6298, section 2.
void connection::measure_round_trip(duration sample) {
    sample = std::clamp(sample, duration{1}, retry_interval_max);
    if (round_trip_ == duration{}) {
        round_trip_ = sample;
        round_trip_variation_ = sample / 2;
        return;
    }
    round_trip_variation_ += (std::chrono::abs(round_trip_ - sample) - round_trip_variation_) / 4;
    round_trip_ += (sample - round_trip_) / 8;
}

void connection::restart_retries(time_point now) {
    retries_ = 0;
    retries_soon_ = false;
    last_attempt_ = now;
}

duration connection::retry_interval() const {
    if (retries_soon_) return stale_peer_interval;
    const duration first = phase_ == phase::open ? round_trip_ + std::max(4 * round_trip_variation_,
                                                                          retry_interval_min)
                                                 : handshake_interval;
    return std::min(first * (1 << std::min(retries_, data_retries_max)), retry_interval_max);
}

time_point connection::retry_time() const {
    return is_in_flight() || has_unsent_data() ? last_attempt_ + retry_interval() : never;
}

time_point connection::user_deadline() const {
    if (options_.user_timeout == duration{} || retries_ == 0) return never;
    return first_retry_ + options_.user_timeout;
}

time_point connection::keepalive_time() const {
    if (options_.keepalive_idle == duration{} || !is_established() || is_released_ ||
        retry_time() != never)
        return never;
    return unanswered_probes_ == 0 ? idle_since_ + options_.keepalive_idle
                                   : last_probe_ + options_.keepalive_interval;
}

time_point connection::deadline() const {
    if (is_closed()) return never;
    return std::min(
        {retry_time(), user_deadline(), keepalive_time(), hold_ ? hold_->until : never});
}

void connection::advance(time_point now) {
    if (is_closed()) return;
    if (hold_ && hold_->until <= now) hold_.reset();
    if (user_deadline() <= now) return close(ETIMEDOUT);
    if (keepalive_time() <= now) return probe_idle_peer(now);
    if (retry_time() > now) return;
    // Linux counts TCP_USER_TIMEOUT from the first request, but from the first repetition of data.
    if (retries_ == 0) first_retry_ = phase_ == phase::open ? now : last_attempt_;
    if (is_in_flight()) {
        retransmit();
    } else {
        probe_window();
    }
    ++retries_;
    retries_soon_ = false;
    last_attempt_ = now;
}

void connection::retransmit() {
    std::uint32_t retries_max = is_released_ ? orphan_retries_max : data_retries_max;
    if (is_pending()) {
        retries_max = answer_retries_max;
    } else if (phase_ != phase::open) {
        retries_max =
            options_.connect_retries != 0 ? options_.connect_retries : request_retries_max;
    } else if (options_.user_timeout != duration{}) {
        retries_max = UINT32_MAX;  // user_deadline() applies instead
    }
    if (retries_ >= retries_max) return close(ETIMEDOUT);
    next_ = acknowledged_;
}

void connection::probe_window() {
    if (unanswered_probes_ >= data_retries_max) return close(ETIMEDOUT);
    // A peer that answers but never reads must not keep an orphan alive.
    if (is_released_ && retry_interval() == retry_interval_max) return abort(0);
    if (window_end_ > next_) {
        fills_window_ = true;
    } else {
        send_probe();
    }
}

void connection::probe_idle_peer(time_point now) {
    const bool has_failed =
        options_.user_timeout == duration{}
            ? unanswered_probes_ >= options_.keepalive_probes
            : unanswered_probes_ > 0 && now - idle_since_ >= options_.user_timeout;
    if (has_failed) return abort(ETIMEDOUT);
    last_probe_ = now;
    send_probe();
}

void connection::send_probe() {
    ++unanswered_probes_;
    urgent_.push_back(make_packet(packet_kind::ack, acknowledged_ - 1));
}

}  // namespace partita::detail::tcp
