#include "connection.hpp"

#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <boost/asio/post.hpp>
#include <cerrno>
#include <utility>

#include <partita/runtime/wire.hpp>
#include <partita/text/list.hpp>

#include <partita/runtime/detail/delivery_stamp.hpp>
#include "address.hpp"
#include "protocol/type_table.hpp"

namespace partita::detail {
namespace {

namespace asio = boost::asio;

constexpr std::uint32_t named_types_max = 4'096;
constexpr unsigned signs_in_silence = 4;

frame_limits limits_of(const socket_limits& options) {
    frame_limits limits;
    limits.frame_bytes_max = static_cast<std::uint32_t>(options.frame_bytes_max);
    limits.handshake_only = true;
    return limits;
}

}  // namespace

connection::connection(const connection_environment& shared, socket peer_socket, owner& handler,
                       handshake_options self, purpose usage)
    : shared_(shared),
      socket_(std::move(peer_socket)),
      owner_(&handler),
      self_(std::move(self)),
      purpose_(std::move(usage)),
      reader_(limits_of(*shared.limits)),
      writer_(purpose_.compression, shared.limits->frame_bytes_max),
      timer_(*shared.io) {}

const node_identity& connection::peer() const {
    return std::visit([](const auto& side) -> const node_identity& { return side.peer(); }, *role_);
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
    if (shared_.tls != nullptr) {
        auto tls = purpose_.dials ? shared_.tls->dialler(handle) : shared_.tls->acceptor(handle);
        secured_ = tls.get();
        stream_ = std::move(tls);
    } else {
        stream_ = std::make_unique<plain_stream>(handle);
    }
    timer_.expires_after(shared_.limits->handshake_max);
    timer_.async_wait([self = shared_from_this()](const error_code& error) {
        if (!error && self->stage_ < stage::open) self->close("the handshake took too long");
    });
    secure();
}

// ---- handshake ---------------------------------------------------------------------------------

void connection::secure() {
    const io_result progress = stream_->handshake();
    switch (progress.status) {
        case io_status::moved:
            return greet();
        case io_status::would_block_read:
            return wait_readable();
        case io_status::would_block_write:
            return wait_writable();
        case io_status::closed:
        case io_status::failed:
            linger_ = secured_ != nullptr;  // an alert
            return fail(progress);
    }
}

void connection::greet() {
    stage_ = stage::greeting;
    role_.emplace(
        purpose_.role_with(self_, [this](const node_identity& identity, const lane_identity& lane) {
            return objection_to(identity, lane);
        }));
    if (secured_ != nullptr) {
        std::visit([&](auto& side) { side.bind(secured_->binding()); }, *role_);
    }
    if (auto* dials = std::get_if<dialling>(&*role_)) {
        const handshake_frame hello = dials->start();
        control(hello.kind, hello.body);
    }
    wait_readable();
}

void connection::handshake_frame_in(frame_kind kind, std::span<const std::byte> body) {
    notes.has_greeted = !purpose_.dials;
    const handshake_step step =
        std::visit([&](auto& side) { return side.on_frame(kind, body); }, *role_);
    if (step.send) control(step.send->kind, step.send->body);
    if (step.outlived_by != 0 && shared_.gate != nullptr) {
        shared_.gate->outlived_by(step.outlived_by);
    }
    linger_ = step.failed && step.send;
    if (step.failed) {
        const bool is_own = step.failed->code == refusal_code::self_connection;
        return close(step.failed->text, is_own ? ending::itself : ending::broken);
    }
    if (step.done) return became_ready();
    if (!purpose_.dials) owner_->greeted(*this);
}

bool connection::passes(node_id from, node_id to) const {
    return !*shared_.passes || (*shared_.passes)(from, to);
}

std::optional<refusal> connection::objection_to(const node_identity& identity,
                                                const lane_identity& lane) const {
    const node_id self(self_.self.node);
    const node_id peer(identity.node);
    if (!passes(self, peer) || !passes(peer, self)) {
        return refusal{refusal_code::going_away, "the network is cut"};
    }
    if (secured_ != nullptr && !secured_->certificate_names(identity.node)) {
        return refusal{refusal_code::wrong_certificate, "the certificate of node " + identity.node +
                                                            " names " +
                                                            partita::joined(peer_names(*secured_))};
    }
    if (shared_.gate == nullptr) return std::nullopt;
    return shared_.gate->admit(identity, lane, !purpose_.dials);
}

void connection::became_ready() {
    stage_ = stage::open;
    reader_.allow_messages();
    peer_id = node_id(peer().node);
    watch_silence();
    owner_->ready(*this);
}

// ---- reading -----------------------------------------------------------------------------------

void connection::wait_readable() {
    if (reading_ || stage_ == stage::closed) return;
    reading_ = true;
    socket_.async_wait(socket::wait_read, [self = shared_from_this()](const error_code& error) {
        self->reading_ = false;
        if (!error) self->on_readable();
    });
}

/// Resumes reading after other connections have run.
void connection::again() {
    if (again_ || stage_ == stage::closed) return;
    again_ = true;
    asio::post(*shared_.io, [self = shared_from_this()] {
        self->again_ = false;
        self->on_readable();
    });
}

void connection::on_readable() {
    if (stage_ == stage::closed) return;
    if (stage_ == stage::securing) return secure();
    (void)read();
}

bool connection::poll() { return stage_ == stage::open && read(); }

bool connection::read() {
    std::size_t left = shared_.limits->turn_bytes;
    const std::size_t budget = left;
    while (left != 0) {
        const std::span<std::byte> buffer = reader_.room(left);
        const io_result input = stream_->read(buffer);
        if (input.status != io_status::moved) {
            if (input.status == io_status::would_block_read) {
                wait_readable();
            } else if (input.status == io_status::would_block_write) {
                wait_writable();
            } else {
                fail(input);
            }
            return left != budget;
        }
        heard_ = true;
        if (!std::exchange(greeted_, true) && speaks_tls(buffer.first(input.bytes))) {
            close("the other side speaks TLS, and this one does not", ending::malformed);
            return true;
        }
        reader_.filled(input.bytes);
        left -= std::min(left, input.bytes);
        if (!take_frames()) return true;
        // A short read has drained a plain socket; save a system call.
        if (input.bytes < buffer.size() && secured_ == nullptr) {
            wait_readable();
            return true;
        }
    }
    again();
    return true;
}

/// TLS records begin with a type of 20 to 23 and version 3.1 or 3.3 (RFC 8446, section 5.1). No
/// valid first frame has such a length field.
bool connection::speaks_tls(std::span<const std::byte> first) const {
    if (secured_ != nullptr || first.size() < 3) return false;
    return first[0] >= std::byte{20} && first[0] <= std::byte{23} && first[1] == std::byte{3} &&
           first[2] != std::byte{0};
}

/// Returns false if the connection closed.
bool connection::take_frames() {
    for (;;) {
        if (!spare_) spare_ = shared_.envelopes->make();
        const auto frame = reader_.next(spare_->payload);
        if (!frame) {
            close(std::string(to_text(frame.error())), ending::malformed);
            return false;
        }
        if (!*frame) return true;
        if (!take(**frame)) return false;
    }
}

bool connection::take(const incoming_frame& frame) {
    if (stage_ == stage::greeting) {
        handshake_frame_in(frame.kind, frame.body);
        return stage_ != stage::closed;
    }
    const bool accepted = !purpose_.dials || purpose_.is_asked;
    switch (frame.kind) {
        case frame_kind::message:
            if (!accepted) break;
            take_message(frame);
            return stage_ != stage::closed;
        case frame_kind::type_name: {
            const auto name = decode_type_name(frame.body);
            if (!accepted || !name || ++named_types_ > named_types_max) break;
            if (notes.is_guest) return true;  // guests may not register type names
            name_type(name_hash(*name), *name);
            last_type_ = nullptr;
            return true;
        }
        case frame_kind::ping:
            return true;  // read() has recorded the activity
        case frame_kind::asking:
        case frame_kind::releasing:
            if (purpose_.dials || notes.is_guest) break;
            owner_->asked_for(*this, frame.kind == frame_kind::asking);
            return true;
        case frame_kind::goodbye:
            close("the peer said goodbye", ending::orderly);
            return false;
        case frame_kind::refusal:
            close("refused by the peer");
            return false;
        default:
            break;
    }
    close(std::string(to_text(frame_error::kind_out_of_place)), ending::malformed);
    return false;
}

void connection::take_message(const incoming_frame& frame) {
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
        // Untrusted guests must not fill the shared type table.
        if (notes.is_guest) notes.request_type = passing_type(header.type);
        last_type_ = notes.is_guest ? notes.request_type.get() : type_with(header.type);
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
    message->relays = header.hops;
    message->link_from = peer_id;
    message->link_to = node_id(self_.self.node);
    owner_->received(*this, std::move(message));
}

// ---- writing -----------------------------------------------------------------------------------

void connection::control(frame_kind kind, std::span<const std::byte> body) {
    writer_.control(queue_, kind, body);
    if (stage_ != stage::open) flush();
}

envelope_ptr connection::send(envelope_ptr message) {
    return writer_.message(queue_, std::move(message));
}

void connection::wait_writable() {
    if (writing_ || stage_ == stage::closed) return;
    writing_ = true;
    socket_.async_wait(socket::wait_write, [self = shared_from_this()](const error_code& error) {
        self->writing_ = false;
        if (error || self->stage_ == stage::closed) return;
        if (self->stage_ == stage::securing) return self->secure();
        self->flush();
        self->wait_readable();
    });
}

void connection::flush() {
    notes.to_be_flushed = false;
    if (stage_ == stage::closed || writing_) return;
    const bool had_data = !queue_.empty();
    std::size_t left = shared_.limits->turn_bytes;
    while (!queue_.empty()) {
        // Yield to other connections; the wait ends at once if the socket is writable.
        if (left == 0) return wait_writable();
        const io_result output = stream_->write(queue_.gather(left));
        if (output.status == io_status::would_block_read) return wait_readable();
        if (output.status == io_status::would_block_write) return wait_writable();
        if (output.status != io_status::moved) return fail(output);
        queue_.consume(output.bytes);
        left -= std::min(left, output.bytes);
    }
    if (had_data && stage_ == stage::open) owner_->drained(*this);
}

// ---- heartbeats and closing --------------------------------------------------------------------

/// Only received data counts: writes to a dead connection can succeed for minutes. Both sides ping
/// and neither replies, because a reply could be delayed by a large message.
void connection::watch_silence() {
    timer_.expires_after(shared_.timing->silence_max / signs_in_silence);
    timer_.async_wait([self = shared_from_this()](const error_code& error) {
        if (!error && self->stage_ == stage::open) self->give_sign();
    });
}

void connection::give_sign() {
    silent_ = std::exchange(heard_, false) ? 0 : silent_ + 1;
    if (silent_ >= signs_in_silence) return close("no sign of life");
    if (passes(node_id(self_.self.node), peer_id)) control(frame_kind::ping);
    flush();
    if (stage_ == stage::open) watch_silence();
}

void connection::fail(const io_result& io) {
    if (io.status != io_status::closed) return close(io.failure);
    const bool no_reply = purpose_.dials && stage_ == stage::greeting && !greeted_;
    const bool may_be_tls = no_reply && secured_ == nullptr;
    close(may_be_tls ? "closed by the peer without a word: perhaps it expects TLS"
                     : "closed by the peer");
}

void connection::end() {
    stage_ = stage::closed;
    error_code ignored;
    timer_.cancel();
    // With TLS, the peer can distinguish this from a broken connection.
    if (stream_ && !writing_) (void)stream_->shutdown();
    if (std::exchange(linger_, false)) return part();
    socket_.close(ignored);
}

/// Closing a socket with unread data resets the connection, and the peer loses our last frame.
/// Gives the peer time to close first.
void connection::part() {
    constexpr std::size_t partings_max = 64;
    constexpr duration linger{std::chrono::milliseconds(500)};
    error_code error;
    if (shared_.parting < partings_max) socket_.shutdown(socket::shutdown_send, error);
    if (shared_.parting >= partings_max || error) return void(socket_.close(error));
    ++shared_.parting;
    timer_.expires_after(linger);
    timer_.async_wait([self = shared_from_this()](const error_code&) {
        error_code ignored;
        self->socket_.close(ignored);
        --self->shared_.parting;
    });
    await_their_end();
}

void connection::await_their_end() {
    socket_.async_wait(socket::wait_read, [self = shared_from_this()](const error_code& error) {
        std::array<std::byte, 4096> buffer{};
        const ssize_t count =
            error ? 0 : ::recv(self->socket_.native_handle(), buffer.data(), buffer.size(), 0);
        const bool is_open = count > 0 || (count < 0 && errno == EAGAIN);
        is_open ? self->await_their_end() : void(self->timer_.cancel());
    });
}

void connection::close(const std::string& reason, ending cause) {
    if (stage_ == stage::closed) return;
    const auto keep_alive = shared_from_this();
    end();
    owner_->closed(*this, reason, cause);
}

void connection::abandon(bool graceful) {
    if (stage_ == stage::closed) return;
    if (graceful && stage_ == stage::open && !writing_) {
        writer_.control(queue_, frame_kind::goodbye, {});
        (void)stream_->write(queue_.gather(shared_.limits->turn_bytes));
    }
    end();
}

}  // namespace partita::detail
