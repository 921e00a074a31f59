#include "peer_link.hpp"

#include <algorithm>
#include <utility>

#include "address.hpp"
#include "node_thread.hpp"

namespace partita::detail {
namespace {

/// Whether the host is an IP address. A name may resolve differently later.
bool is_numeric(const std::string& address) {
    const auto parts = parse_address(address);
    boost::system::error_code error;
    if (parts) (void)boost::asio::ip::make_address(parts->host, error);
    return parts && !error;
}

}  // namespace

// ---- one lane ----------------------------------------------------------------------------------

outgoing_lane::outgoing_lane(peer_link& link, channel lane_channel, const channel_options& options,
                             std::uint32_t index)
    : link_(link),
      channel_(lane_channel),
      options_(options),
      index_(index),
      resolver_(link.thread().io()),
      timer_(link.thread().io()) {}

outgoing_lane::~outgoing_lane() { *alive_ = false; }

void outgoing_lane::open(duration delay) {
    rests_ = delay > rest_when_sought;
    timer_.expires_after(delay);
    timer_.async_wait([this, alive = alive_](const error_code& error) {
        // A timer that expired before it was cancelled still runs this handler.
        if (!error && *alive && !connection_) dial();
    });
}

const std::string& outgoing_lane::address() const {
    return at_alternate_ && !link_.announced_address().empty() ? link_.announced_address()
                                                               : link_.spec().address;
}

void outgoing_lane::dial() {
    rests_ = false;
    if (link_.spec().address.empty()) return;
    incarnation_ = link_.thread().group().life_of(link_.spec().id);
    const std::uint64_t attempt = ++attempt_;
    timer_.expires_after(link_.thread().group().options.timing.connect_max);
    timer_.async_wait([this, alive = alive_, attempt](const error_code& error) {
        if (error || !*alive || attempt != attempt_ || connection_) return;
        failed("no connection in time");
    });
    if (auto status = check_name("node", link_.spec().name); !status)
        return failed(status.error().message);
    const auto address = parse_address(this->address());
    if (!address) return failed(address.error());
    resolver_.async_resolve(
        address->host, address->port,
        [this, alive = alive_, attempt](const error_code& error, const auto& endpoints) {
            if (!*alive || attempt != attempt_) return;
            if (error) return failed(error.message());
            resolved(endpoints);
        });
}

void outgoing_lane::resolved(const tcp::resolver::results_type& endpoints) {
    const auto socket = std::make_shared<tcp::socket>(link_.thread().io());
    // Use only the first address: trying each could take many times connect_max, and the next
    // attempt resolves the name again.
    socket->async_connect(*endpoints.begin(), [this, alive = alive_, attempt = attempt_,
                                               socket](const error_code& error) {
        if (!*alive || attempt != attempt_) return;
        if (error) return failed(error.message());
        connected(socket);
    });
}

void outgoing_lane::connected(const std::shared_ptr<tcp::socket>& socket) {
    timer_.cancel();
    node_group& group = link_.thread().group();
    const lane_identity lane{std::string(channel_.name), index_, options_.parallelism};
    const std::string expected = link_.spec().name;
    connection::purpose purpose;
    purpose.dials = true;
    purpose.compression = options_.compression;
    purpose.role_with = [lane, expected](const handshake_options& self, const admission& admit) {
        return dialling(self, lane, expected, admit);
    };
    connection_ = std::make_shared<connection>(link_.thread().environment(), std::move(*socket),
                                               *this, group.identity(), std::move(purpose));
    connection_->start();
}

void outgoing_lane::ready(connection& target) {
    const node_identity& peer = target.peer();
    if (!link_.thread().peers().learn_peer(
            link_, {node_id(peer.node), peer.node, link_.spec().address, peer.tag}, peer.life)) {
        return;  // closed by its link
    }
    link_.reached(at_alternate_);
    incarnation_ = peer.life;
    opened_ = link_.thread().clock();
    was_open_ = true;
    last_trouble_ = {};
    ++link_.thread().group().counters.connections;
    for (waiting_envelope& each : waiting_) pass(std::move(each.message));
    waiting_.clear();
    waiting_bytes_ = 0;
    if (!link_.asked_for()) send_request_state();
    link_.thread().flush_later(target);
    link_.thread().group().lane_opened(link_.spec(), peer.life, channel_.hash);
}

/// Only the first thread sends this.
void outgoing_lane::send_request_state() {
    if (link_.thread().number() != 0 || !is_connected()) return;
    connection_->say(link_.asked_for() ? frame_kind::asking : frame_kind::releasing);
    link_.thread().flush_later(*connection_);
}

void outgoing_lane::received(connection&, envelope_ptr) {}
void outgoing_lane::drained(connection&) {
    send_newest();
    count_waiting();
}

void outgoing_lane::pass(envelope_ptr message) {
    if (const envelope_ptr unsent = connection_->send(std::move(message)))
        link_.thread().drop_too_long(*unsent);
}

/// Messages queued on a connection cannot be replaced, so the newest waits here.
void outgoing_lane::wait_as_newest(envelope_ptr message) {
    if (newest_) link_.thread().drop(*newest_, queue_gate::obsolete);
    newest_ = std::move(message);
}

void outgoing_lane::send_newest() {
    if (newest_ && bytes_waiting() == 0) send(std::move(newest_));
}

void outgoing_lane::closed(connection& target, const std::string& reason,
                           connection::ending cause) {
    const auto keep_alive = connection_;  // the caller still uses it
    if (cause == connection::ending::malformed) ++link_.thread().group().counters.malformed;
    link_.thread().group().counters.messages_shed += target.queued_bytes() != 0 ? 1 : 0;
    failed(reason, cause);
}

void outgoing_lane::failed(const std::string& reason, connection::ending cause) {
    ++attempt_;
    connection_.reset();
    timer_.cancel();
    resolver_.cancel();
    node_group& group = link_.thread().group();
    if (std::exchange(was_open_, false)) {
        // A short-lived connection does not reset the backoff.
        const bool lasted = link_.thread().clock() - opened_ >= group.options.timing.reconnect_most;
        if (lasted) failures_ = 0;
        --group.counters.connections;
        if (cause != connection::ending::orderly)
            group.log("connection to " + link_.spec().name + " lost: " + reason);
        group.lane_lost(link_.spec().id, incarnation_, channel_.hash, reason);
    } else {
        // Log a repeated error once.
        if (std::string& last = last_trouble_.at(at_alternate_ ? 1 : 0); last != reason) {
            group.log("no connection to " + address() + ": " + reason);
            last = reason;
        }
        const bool looked_everywhere =
            link_.announced_address().empty() || at_alternate_ != link_.announced_first();
        if (looked_everywhere) group.unreachable(link_.spec().id, incarnation_, reason);
        at_alternate_ = !link_.announced_address().empty() && !at_alternate_;
    }
    count_waiting();
    if (link_.closing()) return;
    // Do not redial this node's own address, which discovery often returns.
    const bool is_own = cause == connection::ending::itself && link_.spec().id == node_id{};
    if (is_own && is_numeric(link_.spec().address)) return;
    if (newest_) {
        waiting_bytes_ += newest_->payload.size();
        waiting_.push_back({std::move(newest_), link_.thread().clock()});
    }
    const bool is_down = !group.trouble(link_.spec().id).empty();
    if (is_down) link_.drop_datagrams();
    drop_waiting("no connection", group.options.limits.queue_time_max);
    const socket_timing& timing = group.options.timing;
    const auto backoff = timing.reconnect_least * (1LL << std::min(failures_, 20U));
    ++failures_;
    open(link_.thread().peers().spread(std::min<duration>(backoff, timing.reconnect_most)));
    // It may still be at the other address.
    if (!is_down && at_alternate_ != link_.announced_first()) hurry();
}

void outgoing_lane::drop_waiting(std::string_view reason, duration older_than, bool drop_overlay) {
    const time_point now = link_.thread().clock();
    std::erase_if(waiting_, [&](const waiting_envelope& each) {
        const bool is_stale =
            now - each.since >= older_than || (drop_overlay && each.message->is_letter);
        if (!is_stale) return false;
        link_.thread().drop(*each.message, reason);
        waiting_bytes_ -= each.message->payload.size();
        return true;
    });
}

void outgoing_lane::drop_datagrams() {
    drop_waiting("no connection", duration::max(), true);
    count_waiting();
}

std::size_t outgoing_lane::bytes_waiting() const {
    return waiting_bytes_ + (connection_ ? connection_->queued_bytes() : 0);
}

void outgoing_lane::count_waiting() {
    const std::size_t bytes = bytes_waiting();
    auto& counter = link_.thread().group().counters.queued_bytes;
    counter.fetch_add(bytes - counted_bytes_, std::memory_order_relaxed);
    counted_bytes_ = bytes;
}

queue_fill outgoing_lane::fill() const {
    return {bytes_waiting(), link_.thread().group().options.limits.queue_bytes_max};
}

bool outgoing_lane::congested() const { return fill().congested(); }

void outgoing_lane::send(envelope_ptr message) {
    node_thread& thread = link_.thread();
    const std::size_t bytes = message->payload.size();
    const time_point now = options_.monotonic ? thread.clock() : time_point{};
    const auto answer = gate_.offer(options_, fill(), bytes, now);
    if (answer == queue_gate::answer::is_full) return thread.drop(*message, queue_gate::full);
    if (answer == queue_gate::answer::replaces) return wait_as_newest(std::move(message));
    if (newest_) thread.drop(*std::exchange(newest_, nullptr), queue_gate::obsolete);
    if (connection_ && connection_->is_ready()) {
        pass(std::move(message));
        thread.flush_later(*connection_);
    } else {
        waiting_bytes_ += bytes;
        const bool is_letter = message->is_letter;
        waiting_.push_back({std::move(message), thread.clock()});
        if (is_letter) link_.seek();
    }
    count_waiting();
}

void outgoing_lane::hurry() {
    if (rests_) open(link_.thread().peers().spread(rest_when_sought));
}

void outgoing_lane::open_now() {
    if (connection_) return;
    at_alternate_ = link_.announced_first();
    open(duration{0});
}

void outgoing_lane::try_again() {
    if (failures_ == 0 || connection_) return;
    failures_ = 0;
    open(duration{0});
}

void outgoing_lane::renew(const std::string& reason) {
    failures_ = 0;
    at_alternate_ = link_.announced_first();
    if (connection_ && connection_->is_ready()) return connection_->close(reason);
    if (connection_) std::exchange(connection_, nullptr)->abandon(false);
    ++attempt_;
    resolver_.cancel();
    open(duration{0});
}

void outgoing_lane::close() {
    ++attempt_;
    timer_.cancel();
    resolver_.cancel();
    drop_waiting("disconnected", duration{0});
    if (newest_) link_.thread().drop(*std::exchange(newest_, nullptr), "disconnected");
    if (!connection_) return count_waiting();
    connection_->abandon(true);
    connection_.reset();
    count_waiting();
    if (!std::exchange(was_open_, false)) return;
    --link_.thread().group().counters.connections;
    link_.thread().group().lane_lost(link_.spec().id, incarnation_, channel_.hash, "disconnected");
}

// ---- all lanes to a peer -----------------------------------------------------------------------

peer_link::peer_link(node_thread& thread, peer_spec spec)
    : thread_(thread), spec_(std::move(spec)) {
    if (spec_.name.empty() && spec_.id != node_id{}) spec_.name = spec_.id.name();
}

peer_link::~peer_link() = default;

outgoing_lane& peer_link::lane(const channel& route, std::uint32_t index) {
    std::unique_ptr<outgoing_lane>& slot = lanes_[{route.hash, index}];
    if (!slot) {
        slot = std::make_unique<outgoing_lane>(*this, route, thread_.group().channels->of(route),
                                               index);
        slot->open(duration{0});
    }
    return *slot;
}

void peer_link::open() {
    const socket_timing& timing = thread_.group().options.timing;
    const duration jitter = timing.connection_jitter > duration{0}
                                ? thread_.peers().spread(timing.connection_jitter)
                                : duration{0};
    for (const channel_options& each : thread_.group().channels->declared()) {
        const channel route(each.name);
        for (std::uint32_t index = 0; index < each.parallelism; ++index) {
            if (thread_.thread_of_lane(route, index) != thread_.number()) continue;
            std::unique_ptr<outgoing_lane>& slot = lanes_[{route.hash, index}];
            if (slot) continue;
            slot = std::make_unique<outgoing_lane>(*this, route, each, index);
            slot->open(jitter);
        }
    }
}

void peer_link::ask_for(bool asks) {
    if (std::exchange(asked_for_, asks) == asks) return;
    for (auto& [key, lane] : lanes_) lane->send_request_state();
}

void peer_link::close() {
    closing_ = true;
    for (auto& [key, lane] : lanes_) lane->close();
}

void peer_link::send(envelope_ptr message, std::uint32_t index) {
    outgoing_lane& target = lane(message->channel, index);
    target.send(std::move(message));
}

bool peer_link::congested(const channel& route, std::uint32_t index) const {
    const auto it = lanes_.find({route.hash, index});
    return it != lanes_.end() && it->second->congested();
}

bool peer_link::is_connected() const {
    return std::any_of(lanes_.begin(), lanes_.end(),
                       [](const auto& each) { return each.second->is_connected(); });
}

void peer_link::learn(const peer_spec& peer, std::uint64_t incarnation) {
    spec_ = peer;
    incarnation_ = std::max(incarnation_, incarnation);
}

void peer_link::set_address(const std::string& address) {
    spec_.address = address;
    on_announced_address(address, true);
    for (auto& [key, lane] : lanes_) lane->open_now();
}

void peer_link::move_to(const std::string& address) {
    if (spec_.address.empty()) return set_address(address);
    on_announced_address(address, true);
    for (auto& [key, lane] : lanes_) lane->open_now();
}

void peer_link::found_at(const std::string& address) {
    const std::string previous = std::exchange(spec_.address, address);
    if (announced_address_.empty() || announced_address_ == address) announced_address_ = previous;
    announced_first_ = false;
    for (auto& [key, lane] : lanes_) lane->open_now();
}

void peer_link::try_again() {
    for (auto& [key, lane] : lanes_) lane->try_again();
}

void peer_link::seek() {
    if (spec_.address.empty()) {
        thread_.peers().miss(spec_.id);
        return drop_datagrams();
    }
    thread_.group().requested_again(spec_.id);
    hurry();
}

void peer_link::hurry() {
    for (auto& [key, lane] : lanes_) lane->hurry();
}

void peer_link::drop_datagrams() {
    for (auto& [key, lane] : lanes_) lane->drop_datagrams();
}

void peer_link::renew(std::uint64_t incarnation) {
    incarnation_ = incarnation;
    for (auto& [key, lane] : lanes_) lane->renew("the peer was restarted");
}

void peer_link::repeat_handshake() {
    for (auto& [key, lane] : lanes_) lane->renew("this node has a new incarnation");
}

void peer_link::on_announced_address(const std::string& address, bool is_restart) {
    if (is_restart) announced_first_ = !address.empty() && address != spec_.address;
    // Keep it as a fallback: the primary address may fail or reach another node of that name.
    if (!address.empty() && address != spec_.address) announced_address_ = address;
    if (announced_address_ == spec_.address) announced_address_.clear();
}

}  // namespace partita::detail
