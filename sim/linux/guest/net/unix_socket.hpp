#pragma once

#include <list>

#include "../base/byte_queue.hpp"
#include "socket.hpp"

namespace partita::guest {

class inode;

/// What all Unix sockets have in common: a name, and a queue of messages with their ancillary data.
/// A message goes straight into the receiver's queue, and counts against the sender's SO_SNDBUF.
class unix_socket : public socket {
   public:
    unix_socket(int socket_type, unsigned owner);
    ~unix_socket() override;

    long bind(const socket_address&) final;
    [[nodiscard]] socket_address name() const final { return address_of(name_); }
    [[nodiscard]] result<socket_address> peer_name(bool even_if_ended) const final;
    result<std::string> option(option_name) final;
    [[nodiscard]] long unread_bytes() const final;
    [[nodiscard]] long unsent_bytes() const final;

    /// Connects two new sockets of one type, for socketpair.
    static void pair(unix_socket&, unix_socket&);

    /// A path, or a null byte and an abstract name; empty without a name.
    [[nodiscard]] const std::string& path() const { return name_; }
    [[nodiscard]] bool is_connected() const { return is_connected_; }

   protected:
    /// A datagram, or a run of a stream's bytes.
    struct packet {
        byte_queue bytes;
        passed_descriptions rights;
        ucred credentials{};
        std::string sender;
        long arrival = 0;
    };

    static socket_address address_of(std::string_view name);
    /// The caller's credentials for SO_PEERCRED.
    static ucred connecting_credentials();
    /// The socket of this type that has the name.
    [[nodiscard]] result<unix_socket*> find_named(const socket_address&) const;
    /// With SO_PASSCRED, Linux gives a socket a name before it connects or sends.
    long ensure_name();
    void set_peer(unix_socket&);
    void disconnect();

    /// A packet without bytes, with the ancillary data of the message.
    [[nodiscard]] result<packet> begin_packet(const socket_message&) const;
    /// Sends all of the buffer as one packet.
    long send_packet(unix_socket& receiver, io_buffer&, const socket_message&);
    /// Requires: the queue is not empty.
    long receive_packet(io_buffer&, socket_message&);
    /// Adds the packet's sender and ancillary data to the message.
    void describe_packet(packet&, socket_message&) const;
    [[nodiscard]] bool is_too_long(const io_buffer&) const;
    [[nodiscard]] bool fits_in(const unix_socket& receiver) const;
    /// Whether enough of the send buffer is free for POLLOUT.
    [[nodiscard]] bool has_space() const;

    std::string name_;
    unix_socket* peer_ = nullptr;  ///< null once the peer is closed
    bool is_connected_ = false;
    std::string peer_name_;
    ucred peer_credentials_{0, ~0U, ~0U};

    std::list<packet> received_;
    std::size_t queued_bytes_ = 0;  ///< with the overhead of datagrams
    /// Reports that the queue of messages or connections has become shorter.
    wait_queue departures_;

   private:
    /// Relays the peer's departures, and notices its end.
    struct peer_watcher final : waiter {
        explicit peer_watcher(unix_socket& sender) : target(sender) {}
        void on_wake(unsigned) override;
        void on_close() override;
        unix_socket& target;
    };

    long bind_abstract(const std::string& name);
    long bind_automatically();

    std::shared_ptr<inode> file_;
    bool owns_name_ = false;  // an accepted socket only shows the name of its listener
    peer_watcher watcher_{*this};
};

/// SOCK_STREAM and SOCK_SEQPACKET.
class unix_stream_socket final : public unix_socket {
   public:
    using unix_socket::unix_socket;
    ~unix_stream_socket() override;

    long connect(const socket_address&) override;
    long listen(std::size_t queue_max) override;
    result<std::shared_ptr<socket>> accept() override;
    long shutdown(int direction) override;
    long send_message(io_buffer&, const socket_message&) override;
    long receive_message(io_buffer&, socket_message&) override;
    unsigned events() override;
    [[nodiscard]] bool is_listening() const override { return queue_max_ != 0; }

   private:
    [[nodiscard]] unix_stream_socket* peer() const {
        return static_cast<unix_stream_socket*>(peer_);
    }
    long send_bytes(io_buffer&, const socket_message&);
    long receive_bytes(io_buffer&, socket_message&);

    std::list<std::shared_ptr<unix_stream_socket>> unaccepted_;
    std::size_t queue_max_ = 0;
    bool is_unaccepted_ = false;
};

class unix_datagram_socket final : public unix_socket {
   public:
    explicit unix_datagram_socket(unsigned owner) : unix_socket(SOCK_DGRAM, owner) {}

    long connect(const socket_address&) override;
    long shutdown(int direction) override;
    long send_message(io_buffer&, const socket_message&) override;
    long receive_message(io_buffer&, socket_message&) override;
    unsigned events() override;

   private:
    [[nodiscard]] bool accepts(const unix_socket& sender) const;
    [[nodiscard]] bool is_full_for(const unix_socket& sender) const;
};

}  // namespace partita::guest
