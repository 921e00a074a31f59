#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <partita/runtime/envelope.hpp>
#include <partita/runtime/socket_node.hpp>

#include "incarnations.hpp"
#include "protocol/byte_stream.hpp"
#include "protocol/frame_reader.hpp"
#include "protocol/frame_writer.hpp"
#include "protocol/handshake.hpp"
#include "protocol/send_queue.hpp"
#include "protocol/tls.hpp"
#include "protocol/type_table.hpp"

namespace partita::detail {

/// State shared by the connections of one thread. Must outlive them.
struct connection_environment {
    boost::asio::io_context& io;
    envelope_pool& envelopes;
    const socket_node_options& options;
    const std::optional<tls_context>& tls;
    gatekeeper* gate = nullptr;                     ///< null for a client
    std::function<void(const std::string&)> log{};  ///< null for a client
    mutable std::size_t lingering = 0;  ///< closed connections waiting for the peer to close
};

/// The settings of a connection that this side dialled.
struct dial_options {
    lane_identity lane;
    node_id expected_node{};  ///< null: any node
};

/// One TCP connection: handshake, frames in both directions, heartbeat pings and orderly close.
/// Transfers a bounded number of bytes per turn. Used on one thread.
class connection : public std::enable_shared_from_this<connection> {
   public:
    enum class ending : std::uint8_t {
        orderly,    ///< one side sent goodbye
        broken,     ///< network or handshake failure
        malformed,  ///< the other side broke the protocol
        itself      ///< both sides are one node
    };
    /// Must outlive the connection or call abandon().
    class owner {
       public:
        virtual ~owner() = default;
        /// The dialling peer sent a valid hello.
        virtual void greeted(connection&) {}
        /// The handshake is done; messages may be sent.
        virtual void ready(connection&) = 0;
        virtual void received(connection&, envelope_ptr) = 0;
        /// A frame about a lane or link. Returns false if it is malformed or out of place.
        virtual bool on_control(connection&, frame_kind, std::span<const std::byte>) {
            return false;
        }
        /// The send queue became shorter.
        virtual void drained(connection&) {}
        /// The final callback.
        virtual void closed(connection&, const std::string& reason, ending cause) = 0;
    };
    using socket = boost::asio::ip::tcp::socket;

    /// `dial` is nullopt for an accepted connection.
    connection(const connection_environment&, socket, owner&, node_identity self,
               std::optional<dial_options> dial);

    /// For move_to().
    connection(const connection_environment&, connection& original);

    /// Begins the handshake.
    void start();
    /// Returns a connection that continues this one on that thread, once resume() is called there.
    /// This one counts as closed, and does not notify its owner. Call it in owner::ready().
    [[nodiscard]] std::shared_ptr<connection> move_to(const connection_environment&);
    void resume(owner&);
    /// The zstd level of the payloads that it sends; 0 for none.
    void set_compression(int level) { writer_.set_compression(level); }
    /// Returns the message unsent if it exceeds socket_limits::frame_bytes_max. Requires: ready.
    [[nodiscard]] envelope_ptr send(envelope_ptr message) {
        return writer_.message(queue_, std::move(message));
    }
    /// Queues a frame other than a message. During the handshake, also flushes.
    void send_control(frame_kind, std::span<const std::byte> body = {});
    /// Writes the queued frames. Call once per turn.
    void flush();
    /// Reads without waiting for readiness. Returns false if there was no data.
    bool poll();
    [[nodiscard]] bool is_ready() const { return stage_ == stage::open; }
    [[nodiscard]] bool is_accepted() const { return !dial_; }
    [[nodiscard]] std::size_t queued_bytes() const { return queue_.bytes(); }
    [[nodiscard]] const send_queue::load& unsent() const { return queue_.unsent(); }
    /// Whether the peer's TCP has acknowledged all bytes that were written.
    [[nodiscard]] bool is_acknowledged();
    /// Requires: ready.
    [[nodiscard]] const node_identity& peer() const { return handshake_.peer(); }
    /// Returns the peer's announced address or, for a wildcard, its remote IP address with the
    /// announced port. Empty if unknown. Requires: ready.
    [[nodiscard]] std::string address_of_peer() const;
    /// Requires: ready.
    [[nodiscard]] const lane_identity& lane() const { return handshake_.lane(); }
    /// Closes and notifies the owner.
    void close(const std::string& reason, ending cause = ending::broken);
    /// Closes without notifying the owner, which may then be destroyed. With `graceful`, sends the
    /// peer a goodbye.
    void abandon(bool graceful);
    node_id peer_id;  ///< set once ready

    /// State maintained for the owner.
    struct notes {
        std::uint64_t number = 0;
        bool to_be_flushed = false;
        bool has_greeted = false;  ///< the dialling peer sent its hello
        bool is_client = false;    ///< the peer is not a node; see socket_node_options::serve
        std::uint32_t open_requests = 0;                   ///< of a client
        std::shared_ptr<const message_type> request_type;  ///< of the last request
    } notes;

   private:
    enum class stage : std::uint8_t { securing, greeting, open, closed };
    using error_code = boost::system::error_code;

    [[nodiscard]] handshake make_handshake(node_identity self);
    [[nodiscard]] std::optional<refusal> admit(const node_identity&, const lane_identity&) const;
    [[nodiscard]] bool passes(node_id from, node_id to) const;
    void secure();
    void on_handshake_frame(const incoming_frame&);
    void wait_readable();
    void on_readable();
    void read_soon();
    /// Returns false if there was no data.
    bool read();
    void read_frames();
    void on_frame(const incoming_frame&);
    void on_message(const incoming_frame&);
    void wait_writable();
    void wait_or_close(const io_result&);
    void plan_heartbeat();
    void heartbeat();
    void close_socket(bool after_goodbye = false);
    void discard_input();

    const connection_environment& shared_;
    socket socket_;
    owner* owner_ = nullptr;  // null until resume()
    node_id self_id_;
    std::optional<dial_options> dial_;
    handshake handshake_;
    std::unique_ptr<byte_stream> stream_;
    tls_stream* tls_ = nullptr;  // stream_, if it is encrypted
    frame_reader reader_;
    frame_writer writer_;
    send_queue queue_;
    envelope_ptr spare_;  // for the next message
    boost::asio::steady_timer timer_;
    stage stage_ = stage::securing;
    bool awaits_readable_ = false;
    bool awaits_writable_ = false;
    bool is_read_posted_ = false;
    bool must_linger_ = false;       // a refusal or TLS alert was just sent
    bool has_received_ = false;      // data has arrived, after any TLS handshake
    bool was_active_ = false;        // data has arrived since the last heartbeat
    unsigned silent_intervals_ = 0;  // in a row
    std::string write_failure_;      // it closes once the received data is read
    std::uint32_t named_types_ = 0;
    announced_types announced_;
    const message_type* last_type_ = nullptr;
};

}  // namespace partita::detail
