#include "connection.hpp"

#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <bit>
#include <boost/asio/post.hpp>
#include <cerrno>
#include <functional>
#include <utility>

#include <partita/runtime/names.hpp>
#include <partita/runtime/wire.hpp>
#include <partita/text/list.hpp>

#include <partita/runtime/detail/delivery_stamp.hpp>
#include "address.hpp"
#include "protocol/type_table.hpp"
#include "system.hpp"

namespace partita::detail {
namespace {

namespace asio = boost::asio;

constexpr std::uint32_t named_types_max = 4'096;
constexpr unsigned pings_per_silence = 4;
/// Handling this many small messages takes several times as long as a write.
constexpr std::size_t early_flush_frames = 64;

/// TLS records begin with a type of 20 to 23 and version 3.1 or 3.3 (RFC 8446, section 5.1). No
/// valid first frame has such a length field.
bool starts_tls_record(std::span<const std::byte> bytes) {
    return bytes.size() >= 3 && bytes[0] >= std::byte{20} && bytes[0] <= std::byte{23} &&
           bytes[1] == std::byte{3} && bytes[2] != std::byte{0};
}

}  // namespace

connection::connection(const connection_environment& shared, socket peer_socket, owner& handler,
                       node_identity self, std::optional<dial_options> dial)
    : shared_(shared),
      socket_(std::move(peer_socket)),
      owner_(&handler),
      self_id_(self.node),
      dial_(std::move(dial)),
      handshake_(make_handshake(std::move(self))),
      reader_({.frame_bytes_max = static_cast<std::uint32_t>(shared.options.limits.frame_bytes_max),
               .handshake_only = true}),
      writer_(0, shared.options.limits.frame_bytes_max),
      timer_(shared.io) {}

connection::connection(const connection_environment& shared, connection& original)
    : peer_id(original.peer_id),
      shared_(shared),
      socket_(shared.io),
      self_id_(original.self_id_),
      dial_(original.dial_),
      handshake_(original.handshake_),
      stream_(std::move(original.stream_)),
      tls_(std::exchange(original.tls_, nullptr)),
      reader_(std::move(original.reader_)),
      writer_(std::move(original.writer_)),
      queue_(std::move(original.queue_)),
      timer_(shared.io),
      stage_(stage::open),
      has_received_(true),
      was_active_(true) {
    error_code error;
    const auto protocol = original.socket_.local_endpoint(error).protocol();
    const int handle = original.socket_.release(error);
    socket_.assign(protocol, handle, error);
    if (!error) return;
    ::close(handle);
    stream_ = std::make_unique<plain_stream>(-1);  // the first read fails
    tls_ = nullptr;
}

std::shared_ptr<connection> connection::move_to(const connection_environment& home) {
    stage_ = stage::closed;
    timer_.cancel();
    return std::make_shared<connection>(home, *this);
}

void connection::resume(owner& handler) {
    owner_ = &handler;
    plan_heartbeat();
    flush();
    read_frames();  // those that arrived with the end of the handshake
    on_readable();
}

std::string connection::address_of_peer() const {
    const std::string& address = peer().address;
    if (is_dialable(address)) return address;
    const auto parts = parse_address(address);
    error_code error;
    const auto remote = socket_.remote_endpoint(error).address();
    if (!parts || error) return {};
    const bool is_version_4 = remote.is_v6() && remote.to_v6().is_v4_mapped();
    const std::string host =
        is_version_4 ? asio::ip::make_address_v4(asio::ip::v4_mapped, remote.to_v6()).to_string()
                     : remote.to_string();
    return to_text(socket_address{host, parts->port});
}

void connection::start() {
    error_code ignored;
    socket_.non_blocking(true, ignored);
    socket_.set_option(asio::ip::tcp::no_delay(true), ignored);
    socket_.set_option(asio::socket_base::keep_alive(true), ignored);
    const int handle = socket_.native_handle();
    if (shared_.tls) {
        if (const auto line = shared_.tls->renew(); line && shared_.log) shared_.log(*line);
        auto tls = dial_ ? shared_.tls->dialler(handle) : shared_.tls->acceptor(handle);
        tls_ = tls.get();
        stream_ = std::move(tls);
    } else {
        stream_ = std::make_unique<plain_stream>(handle);
    }
    timer_.expires_after(shared_.options.limits.handshake_max);
    timer_.async_wait([self = shared_from_this()](const error_code& error) {
        if (!error && self->stage_ < stage::open) self->close("the handshake took too long");
    });
    secure();
}

// ---- handshake ---------------------------------------------------------------------------------

handshake connection::make_handshake(node_identity self) {
    const handshake_options options{.self = std::move(self),
                                    .cluster = shared_.options.cluster,
                                    .secret = shared_.options.security.secret,
                                    .nonce = secure_random<handshake_nonce>()};
    const admission rule = std::bind_front(&connection::admit, this);
    return dial_ ? handshake(options, dial_->lane, dial_->expected_node, rule)
                 : handshake(options, rule);
}

std::optional<refusal> connection::admit(const node_identity& identity,
                                         const lane_identity& lane) const {
    const node_id peer(identity.node);
    if (!passes(self_id_, peer) || !passes(peer, self_id_))
        return refusal{refusal_code::going_away, "the network is cut"};
    if (tls_ != nullptr && !tls_->certificate_names(identity.node)) {
        return refusal{refusal_code::wrong_certificate, "the certificate of node " + identity.node +
                                                            " names " + joined(tls_->peer_names())};
    }
    if (shared_.gate == nullptr) return std::nullopt;
    return shared_.gate->admit(identity, lane, !dial_);
}

bool connection::passes(node_id from, node_id to) const {
    return !shared_.options.passes || shared_.options.passes(from, to);
}

/// Continues the TLS handshake, if there is one, and then starts our own.
void connection::secure() {
    const io_result progress = stream_->handshake();
    if (progress.status != io_status::moved) {
        must_linger_ = progress.status == io_status::closed || progress.status == io_status::failed;
        return wait_or_close(progress);
    }
    stage_ = stage::greeting;
    if (tls_ != nullptr) handshake_.bind(tls_->binding());
    if (dial_) {
        const handshake_frame hello = handshake_.start();
        send_control(hello.kind, hello.body);
    }
    wait_readable();
}

void connection::on_handshake_frame(const incoming_frame& frame) {
    notes.has_greeted = !dial_;
    const handshake_step step = handshake_.on_frame(frame.kind, frame.body);
    if (step.send) send_control(step.send->kind, step.send->body);
    if (stage_ == stage::closed) return;  // the write failed
    if (step.outlived_by != 0 && shared_.gate != nullptr)
        shared_.gate->outlived_by(step.outlived_by);
    if (step.failed) {
        must_linger_ = step.send.has_value();
        const bool is_own = step.failed->code == refusal_code::self_connection;
        close(step.failed->text, is_own ? ending::itself : ending::broken);
    } else if (step.done) {
        stage_ = stage::open;
        reader_.allow_messages();
        peer_id = node_id(peer().node);
        plan_heartbeat();
        owner_->ready(*this);
    } else if (!dial_) {
        owner_->greeted(*this);
    }
}

// ---- reading -----------------------------------------------------------------------------------

void connection::wait_readable() {
    if (awaits_readable_ || stage_ == stage::closed) return;
    awaits_readable_ = true;
    socket_.async_wait(socket::wait_read, [self = shared_from_this()](const error_code& error) {
        self->awaits_readable_ = false;
        if (!error) self->on_readable();
    });
}

void connection::on_readable() {
    if (stage_ == stage::closed) return;
    if (stage_ == stage::securing) return secure();
    (void)read();
}

bool connection::poll() { return stage_ == stage::open && read(); }

bool connection::read() {
    const std::size_t budget = shared_.options.limits.turn_bytes;
    for (std::size_t left = budget; left != 0;) {
        const std::span<std::byte> buffer = reader_.free_space(left);
        const io_result input = stream_->read(buffer);
        if (input.status != io_status::moved) {
            if (input.status != io_status::failed && !write_failure_.empty()) close(write_failure_);
            wait_or_close(input);
            return left != budget;
        }
        was_active_ = true;
        const bool is_first = !std::exchange(has_received_, true);
        if (is_first && tls_ == nullptr && starts_tls_record(buffer.first(input.bytes))) {
            close("the other side speaks TLS, and this one does not", ending::malformed);
            return true;
        }
        reader_.filled(input.bytes);
        left -= std::min(left, input.bytes);
        read_frames();
        if (stage_ == stage::closed) return true;
        // A short read has drained a plain socket; save a system call.
        if (input.bytes < buffer.size() && tls_ == nullptr && write_failure_.empty()) {
            wait_readable();
            return true;
        }
    }
    read_soon();
    return true;
}

/// Reads after other connections have run.
void connection::read_soon() {
    if (std::exchange(is_read_posted_, true)) return;
    asio::post(shared_.io, [self = shared_from_this()] {
        self->is_read_posted_ = false;
        self->on_readable();
    });
}

/// Writes the first replies of a long batch early, so that the peer handles them while this node
/// handles the rest. The interval doubles, which keeps the number of writes small.
void connection::read_frames() {
    for (std::size_t count = 1; stage_ != stage::closed; ++count) {
        if (!spare_) spare_ = shared_.envelopes.make();
        const auto frame = reader_.next(spare_->payload);
        if (!frame) return close(std::string(to_text(frame.error())), ending::malformed);
        if (!*frame) return;
        on_frame(**frame);
        if (count >= early_flush_frames && std::has_single_bit(count)) flush();
    }
}

void connection::on_frame(const incoming_frame& frame) {
    if (stage_ == stage::greeting) return on_handshake_frame(frame);
    switch (frame.kind) {
        case frame_kind::message:
            return on_message(frame);
        case frame_kind::type_name: {
            const auto name = decode_type_name(frame.body);
            if (!name) break;
            last_type_ = nullptr;
            if (announced_types::is_announcement(*name)) {
                if (!announced_.add(*name, notes.is_client)) break;
                return;
            }
            if (++named_types_ > named_types_max) break;
            if (notes.is_client) return;  // clients may not register type names
            add_type_name(*name);
            return;
        }
        case frame_kind::node_name: {
            const std::string_view name(reinterpret_cast<const char*>(frame.body.data()),
                                        frame.body.size());
            if (!check_name("node", name)) break;
            if (!notes.is_client) remember_name(name);
            return;
        }
        case frame_kind::ping:
            return;  // read() has recorded the activity
        case frame_kind::asking:
        case frame_kind::releasing:
        case frame_kind::turn:
        case frame_kind::dial:
            if (owner_->on_control(*this, frame.kind, frame.body)) return;
            break;
        case frame_kind::goodbye:
            return close("the peer said goodbye", ending::orderly);
        case frame_kind::refusal:
            return close("refused by the peer");
        default:
            break;
    }
    close(std::string(to_text(frame_error::kind_out_of_place)), ending::malformed);
}

void connection::on_message(const incoming_frame& frame) {
    envelope_ptr message = std::move(spare_);
    const message_header& header = frame.header;
    if (!frame.extension.empty()) {
        auto stamp = std::make_shared<delivery_stamp>();
        if (!decode(frame.extension, *stamp)) {
            return close("a delivery stamp that does not decode", ending::malformed);
        }
        message->delivery = std::move(stamp);
    }
    message->source = header.source;
    message->destination = header.destination;
    if (last_type_ == nullptr || last_type_->hash != header.type) {
        std::shared_ptr<const message_type> type = announced_.find(header.type);
        // Untrusted clients must not fill the shared type table.
        if (!type && notes.is_client) type = temporary_type(header.type);
        last_type_ = type ? type.get() : interned_type(header.type);
        if (notes.is_client) notes.request_type = std::move(type);
        if (last_type_ == nullptr) {
            return close("too many message types that this program does not have",
                         ending::malformed);
        }
    }
    message->type = last_type_;
    message->ordinal = header.ordinal;
    message->correlation = header.correlation;
    message->partition_key = header.partition_key;
    message->is_reply = header.is_reply;
    message->is_copy = header.is_copy;
    message->is_paced = header.is_paced;
    message->relays = header.hops;
    message->link_from = peer_id;
    message->link_to = self_id_;
    owner_->received(*this, std::move(message));
}

// ---- writing -----------------------------------------------------------------------------------

void connection::send_control(frame_kind kind, std::span<const std::byte> body) {
    writer_.control(queue_, kind, body);
    if (stage_ != stage::open) flush();
}

void connection::wait_writable() {
    if (awaits_writable_ || stage_ == stage::closed) return;
    awaits_writable_ = true;
    socket_.async_wait(socket::wait_write, [self = shared_from_this()](const error_code& error) {
        self->awaits_writable_ = false;
        if (error || self->stage_ == stage::closed) return;
        if (self->stage_ == stage::securing) return self->secure();
        self->flush();
        self->wait_readable();
    });
}

void connection::flush() {
    notes.to_be_flushed = false;
    if (stage_ == stage::closed || awaits_writable_ || !write_failure_.empty()) return;
    const std::size_t budget = shared_.options.limits.turn_bytes;
    std::size_t left = budget;
    while (!queue_.empty() && left != 0) {
        const io_result output = stream_->write(queue_.gather(left));
        if (output.status == io_status::failed && stage_ == stage::open) {
            // The peer's last messages may still be unread.
            write_failure_ = output.failure;
            return read_soon();
        }
        if (output.status != io_status::moved) {
            wait_or_close(output);
            break;
        }
        queue_.consume(output.bytes);
        left -= std::min(left, output.bytes);
    }
    // Yield to other connections; the wait ends at once if the socket is writable.
    if (left == 0 && !queue_.empty()) wait_writable();
    if (left != budget && stage_ == stage::open) owner_->drained(*this);
}

bool connection::is_acknowledged() {
    int bytes = 0;
    return ::ioctl(socket_.native_handle(), SIOCOUTQ, &bytes) != 0 || bytes == 0;
}

// ---- heartbeats and closing --------------------------------------------------------------------

/// Only received data counts: writes to a dead connection can succeed for minutes. Both sides ping
/// and neither replies, because a reply could be delayed by a large message.
void connection::plan_heartbeat() {
    timer_.expires_after(shared_.options.timing.silence_max / pings_per_silence);
    timer_.async_wait([self = shared_from_this()](const error_code& error) {
        if (!error && self->stage_ == stage::open) self->heartbeat();
    });
}

void connection::heartbeat() {
    silent_intervals_ = std::exchange(was_active_, false) ? 0 : silent_intervals_ + 1;
    if (silent_intervals_ >= pings_per_silence) return close("no sign of life");
    if (passes(self_id_, peer_id)) send_control(frame_kind::ping);
    flush();
    if (stage_ == stage::open) plan_heartbeat();
}

/// Handles an operation that made no progress.
void connection::wait_or_close(const io_result& io) {
    if (io.status == io_status::would_block_read) return wait_readable();
    if (io.status == io_status::would_block_write) return wait_writable();
    if (io.status == io_status::failed) return close(io.failure);
    const bool may_be_tls = dial_ && stage_ == stage::greeting && !has_received_ && tls_ == nullptr;
    close(may_be_tls ? "closed by the peer without a word: perhaps it expects TLS"
                     : "closed by the peer");
}

/// Closing a socket with unread data resets the connection, and the peer loses our last frame.
/// After a refusal or a goodbye, the socket therefore lingers, so that the peer can close first.
void connection::close_socket(bool after_goodbye) {
    constexpr std::size_t lingering_max = 64;  // after refusals, which any host can cause
    constexpr duration linger_time{std::chrono::milliseconds(500)};
    stage_ = stage::closed;
    timer_.cancel();
    // With TLS, the peer can distinguish this from a broken connection.
    if (stream_ && !awaits_writable_) (void)stream_->shutdown();
    error_code error;
    const bool lingers = after_goodbye || (must_linger_ && shared_.lingering < lingering_max);
    if (lingers) socket_.shutdown(socket::shutdown_send, error);
    if (!lingers || error) return void(socket_.close(error));
    ++shared_.lingering;
    timer_.expires_after(linger_time);
    timer_.async_wait([self = shared_from_this()](const error_code&) {
        error_code ignored;
        self->socket_.close(ignored);
        --self->shared_.lingering;
    });
    discard_input();
}

/// Ends the lingering once the peer has closed.
void connection::discard_input() {
    socket_.async_wait(socket::wait_read, [self = shared_from_this()](const error_code& error) {
        std::array<std::byte, 4096> buffer{};
        const ssize_t count =
            error ? 0 : ::recv(self->socket_.native_handle(), buffer.data(), buffer.size(), 0);
        if (count > 0 || (count < 0 && errno == EAGAIN)) return self->discard_input();
        self->timer_.cancel();
    });
}

void connection::close(const std::string& reason, ending cause) {
    if (stage_ == stage::closed) return;
    const auto keep_alive = shared_from_this();
    close_socket();
    owner_->closed(*this, reason, cause);
}

void connection::abandon(bool graceful) {
    if (stage_ == stage::closed) return;
    const bool says_goodbye = graceful && stage_ == stage::open;
    if (says_goodbye) writer_.control(queue_, frame_kind::goodbye, {});
    while (says_goodbye && !queue_.empty()) {
        const io_result output = stream_->write(queue_.gather(shared_.options.limits.turn_bytes));
        if (output.status != io_status::moved) {
            awaits_writable_ = true;  // TLS must not shut down during a write
            break;
        }
        queue_.consume(output.bytes);
    }
    // A client does not run its loop afterwards.
    close_socket(says_goodbye && shared_.gate != nullptr && !notes.is_client);
}

}  // namespace partita::detail
